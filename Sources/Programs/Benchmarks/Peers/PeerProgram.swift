internal import Configuration
internal import Glibc
internal import LoadKit
internal import Platform
internal import ProgramKit

/// A comparable third-party server, measured in the same run as a baseline.
enum PeerProgram: String, CaseIterable, Sendable {
  case etcd
  case nats
  case redis
  case serf

  /// The Debian package that provides it.
  var package: String {
    switch self {
    case .etcd: "etcd-server"
    case .nats: "nats-server"
    case .redis: "redis-server"
    case .serf: "serf"
    }
  }

  private var executable: String { self == .serf || self == .etcd ? rawValue : package }

  /// Returns the executable's path. Servers are often in directories that a user's `PATH` omits.
  func path() throws -> String {
    let searchPath = (Environment.value("PATH") ?? "").split(separator: ":").map(String.init)
    for folder in searchPath + ["/usr/local/sbin", "/usr/sbin", "/sbin"] {
      let path = Files.resolve(executable, in: folder)
      if access(path, X_OK) == 0 { return path }
    }
    throw WorkFailure(
      "\(executable) is not installed, and --vs \(rawValue) needs it: apt-get install \(package)")
  }

  /// Starts `count` servers with their files in the directory of a cluster.
  func keyValueStore(
    count: Int, _ workload: KeyWorkload, beside cluster: LocalCluster
  ) throws -> LoadTarget {
    let servers = try PeerProcesses(self, beside: cluster)
    switch self {
    case .etcd: return try .etcd(servers, count: count, workload)
    case .nats: return try .nats(servers, count: count, workload)
    case .redis: return try .redis(servers, count: count, workload)
    case .serf: throw UsageError("serf has no key-value store")
    }
  }
}

extension OptionReader {
  /// Declares `--vs`, which names one of the programs that a benchmark can be compared with.
  mutating func peer(_ summary: String, of peers: [PeerProgram]) -> PeerProgram? {
    value(.value("vs", "PEER", summary)) { [arguments] name -> PeerProgram? in
      guard let peer = peers.first(where: { $0.rawValue == name }) else {
        let names = peers.map(\.rawValue).joined(separator: ", ")
        throw UsageError("--vs accepts \(names), not \(name)")
      }
      guard try Delays(arguments).isEmpty else { return nil }
      // Fails before anything is started if the program is missing.
      _ = try peer.path()
      return peer
    }.flatMap(\.self)
  }
}

/// The server processes of a peer program, which are killed on deinit at the latest.
final class PeerProcesses {
  private static let timeoutMilliseconds = 60_000

  private(set) var processes: [pid_t] = []
  /// The servers' data directory.
  let directory: String
  private let program: String
  /// The path of the servers' shared log file.
  let log: String

  /// Creates a directory inside the cluster's for the servers' data and log.
  init(_ peer: PeerProgram, beside cluster: LocalCluster) throws {
    program = try peer.path()
    directory = Files.resolve(peer.rawValue, in: cluster.directory)
    try Files.makeDirectory(directory)
    log = Files.resolve("\(peer.rawValue).log", in: directory)
  }

  deinit { stop() }

  /// Starts another server.
  func start(_ arguments: [String]) throws {
    processes.append(
      try ProcessLaunch(
        program: program, arguments: arguments, input: .nothing, output: .appending(log),
        errorOutput: .appending(log), relation: .group
      ).start())
  }

  /// Throws if a server has exited or a stop was requested.
  func check() throws {
    try StopRequest.check()
    for process in processes where waitpid(process, nil, WNOHANG) != 0 {
      processes.removeAll { $0 == process }
      throw WorkFailure("\(program) exited: \(Self.tail(of: log))")
    }
  }

  /// Polls `probe` until it returns a value, since servers take time to start listening. Throws if
  /// a server exits, or with `message` after a minute.
  func wait<Value>(orFail message: String, _ probe: () -> Value?) throws -> Value {
    let deadline = SystemClock.milliseconds + PeerProcesses.timeoutMilliseconds
    while true {
      try check()
      if let value = probe() { return value }
      guard SystemClock.milliseconds < deadline else {
        throw WorkFailure("\(message): \(Self.tail(of: log))")
      }
      SystemClock.pause(milliseconds: 50)
    }
  }

  /// Returns the end of the log, for error messages.
  static func tail(of log: String) -> String {
    let text = (try? Files.read(log)).map { String(decoding: $0.suffix(400), as: UTF8.self) }
    return text ?? ""
  }

  /// Kills all servers.
  func stop() {
    for process in processes { kill(process, SIGKILL) }
    for process in processes { waitpid(process, nil, 0) }
    processes = []
  }

  /// Returns free local ports as `127.0.0.1:PORT`.
  static func addresses(_ count: Int, _ kind: PortReservation.Kind = .tcp) throws -> [String] {
    let reservation = PortReservation()
    return try (0..<count).map { _ in "127.0.0.1:\(try reservation.reserve(kind))" }
  }
}
