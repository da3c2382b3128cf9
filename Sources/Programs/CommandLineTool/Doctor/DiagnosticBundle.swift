internal import Configuration
internal import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit

/// What somebody needs to find out from afar what a node lacks: its settings, the end of its log,
/// and what it says of itself. No keys, tokens or tickets, and nothing that agents have written.
struct DiagnosticBundle {
  /// Routes whose answers are kept; none of them tells what was asked or answered.
  private static let answers = [
    ("status.json", "/v1/status"), ("members.json", "/v1/members"), ("control.json", "/v1/control"),
    ("lanes.json", "/v1/lanes"), ("metrics.txt", "/metrics"),
  ]

  private var archive = TarArchive(seconds: SystemClock.wallMilliseconds / 1_000)
  /// The names of the files.
  private(set) var names: [String] = []

  /// Begins with the version of the program and of the system.
  init() {
    var system = utsname()
    uname(&system)
    let words = [system.sysname, system.release, system.version, system.machine].map { field in
      withUnsafeBytes(of: field) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
    }
    add(
      "versions.txt",
      Array("\(ThisProgram.name) \(ThisProgram.version)\n\(words.joined(separator: " "))\n".utf8))
  }

  private mutating func add(_ name: String, _ bytes: [UInt8]) {
    archive.add(name, bytes)
    names.append(name)
  }

  /// Adds what there is of a node, with what was found.
  mutating func add(_ doctor: NodeDoctor, _ found: [Examination], number: Int) {
    let settings = doctor.settings
    let secrets = [
      settings.keyFile, settings.operatorTokenFile, settings.joinTokenFile,
      settings.apiTLS?.privateKey,
    ].compactMap(\.self)
    let filter = SecretFilter(files: secrets.map { Files.resolve($0, in: doctor.directory) })
    let folder = "node-\(number)"
    func text(_ json: JSONValue) -> [UInt8] { JSONLayout.bytes(json) }
    add("\(folder)/doctor.json", filter.clean(text(.array(found.map(\.json)))))
    // Under their usual names: those that an operator has chosen may be too long for the archive.
    for (name, path) in [
      (NodeSettings.fileName, NodeSettings.fileName), (Genesis.fileName, settings.genesisFile),
    ] {
      // What is missing was found to be.
      guard let bytes = try? Files.read(Files.resolve(path, in: doctor.directory)) else { continue }
      add("\(folder)/\(name)", filter.clean(bytes))
    }
    let log = NodeLog(Files.resolve(LocalCluster.logName, in: doctor.directory))
    if !log.lines.isEmpty {
      add("\(folder)/node.log", filter.clean(Array(log.lines.joined(separator: "\n").utf8)))
    }
    guard doctor.status != nil else { return }
    let api = doctor.credentials.client(
      polling: settings.apiURL, milliseconds: NodeDoctor.patience)
    for (name, path) in DiagnosticBundle.answers {
      // A node that stops meanwhile is told of by what came before.
      guard let answer = try? api.text(path) else { continue }
      add("\(folder)/\(name)", filter.clean(Array(answer.utf8)))
    }
  }

  /// Writes the archive, which only its owner may read.
  func write(to path: String) throws {
    try Files.replace(try Files.absolute(path), with: archive.bytes, mode: 0o600)
  }
}
