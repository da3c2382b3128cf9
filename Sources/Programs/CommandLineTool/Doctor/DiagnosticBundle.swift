internal import Configuration
internal import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit

/// A support bundle for diagnosing a node remotely: its settings, the tail of its log, and its
/// status. It contains no keys, tokens, join tokens or agent data.
struct DiagnosticBundle {
  /// The endpoints whose responses are included; none exposes questions or answers.
  private static let endpoints = [
    ("status.json", "/v1/status"), ("members.json", "/v1/members"), ("control.json", "/v1/control"),
    ("lanes.json", "/v1/lanes"), ("metrics.txt", "/metrics"),
  ]

  private var archive = TarArchive(seconds: SystemClock.wallMilliseconds / 1_000)
  /// The names of the files.
  private(set) var names: [String] = []

  /// Creates a bundle with the program and OS versions.
  init() {
    var system = utsname()
    uname(&system)
    let fields = [system.sysname, system.release, system.version, system.machine].map { field in
      withUnsafeBytes(of: field) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
    }
    add(
      "versions.txt",
      Array("\(ThisProgram.name) \(ThisProgram.version)\n\(fields.joined(separator: " "))\n".utf8))
  }

  private mutating func add(_ name: String, _ bytes: [UInt8]) {
    archive.add(name, bytes)
    names.append(name)
  }

  /// Adds a node's available files, status and check results.
  mutating func add(_ doctor: NodeDoctor, _ results: [CheckResult], number: Int) {
    let settings = doctor.settings
    let secrets = [
      settings.keyFile, settings.operatorTokenFile, settings.joinTokenFile,
      settings.apiTLS?.privateKey,
    ].compactMap(\.self)
    let filter = SecretFilter(files: secrets.map { Files.resolve($0, in: doctor.directory) })
    let folder = "node-\(number)"
    func text(_ json: JSONValue) -> [UInt8] { JSONLayout.bytes(json) }
    add("\(folder)/doctor.json", filter.redact(text(.array(results.map(\.json)))))
    // Stored under their default names, since custom names may be too long for tar.
    for (name, path) in [
      (NodeSettings.fileName, NodeSettings.fileName), (Genesis.fileName, settings.genesisFile),
    ] {
      // A missing file is already reported in the check results.
      guard let bytes = try? Files.read(Files.resolve(path, in: doctor.directory)) else { continue }
      add("\(folder)/\(name)", filter.redact(bytes))
    }
    let log = NodeLog(Files.resolve(LocalCluster.logName, in: doctor.directory))
    if !log.lines.isEmpty {
      add("\(folder)/node.log", filter.redact(Array(log.lines.joined(separator: "\n").utf8)))
    }
    guard doctor.status != nil else { return }
    let api = doctor.credentials.client(
      polling: settings.apiURL, milliseconds: NodeDoctor.timeoutMilliseconds)
    for (name, path) in DiagnosticBundle.endpoints {
      // If the node stops meanwhile, the bundle keeps the earlier responses.
      guard let response = try? api.text(path) else { continue }
      add("\(folder)/\(name)", filter.redact(Array(response.utf8)))
    }
  }

  /// Writes the archive, which only its owner may read.
  func write(to path: String) throws {
    try Files.replace(try Files.absolute(path), with: archive.bytes, mode: 0o600)
  }
}
