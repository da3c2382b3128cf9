internal import Configuration
internal import Glibc
internal import LoadKit
internal import Platform
internal import ProgramKit

/// A program that others use for the same, to be measured in the same run.
enum PeerProgram: String, CaseIterable, Sendable {
  case etcd
  case nats
  case redis
  case serf

  /// The package of Debian that has it.
  var package: String {
    switch self {
    case .etcd: "etcd-server"
    case .nats: "nats-server"
    case .redis: "redis-server"
    case .serf: "serf"
    }
  }

  private var executable: String { self == .serf || self == .etcd ? rawValue : package }

  /// Where the program is. Servers are often in folders that a user's `PATH` leaves out.
  func path() throws -> String {
    let named = (Environment.value("PATH") ?? "").split(separator: ":").map(String.init)
    for folder in named + ["/usr/local/sbin", "/usr/sbin", "/sbin"] {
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
    value(.value("vs", "PEER", summary)) { name in
      guard let peer = peers.first(where: { $0.rawValue == name }) else {
        let names = peers.map(\.rawValue).joined(separator: ", ")
        throw UsageError("--vs accepts \(names), not \(name)")
      }
      // Before anything else is started.
      _ = try peer.path()
      return peer
    }
  }
}

/// The servers of a peer program, which end with this value at the latest.
final class PeerProcesses {
  private static let timeoutMilliseconds = 60_000

  private(set) var processes: [pid_t] = []
  /// The directory for their files.
  let directory: String
  private let program: String
  /// The file of their output.
  let log: String

  /// Makes their directory in that of a cluster; what they print goes to a file there.
  init(_ peer: PeerProgram, beside cluster: LocalCluster) throws {
    program = try peer.path()
    directory = Files.resolve(peer.rawValue, in: cluster.directory)
    try Files.makeDirectory(directory)
    log = Files.resolve("\(peer.rawValue).log", in: directory)
  }

  deinit { stop() }

  /// Starts one more of them.
  func start(_ arguments: [String]) throws {
    processes.append(
      try ProcessLaunch(
        program: program, arguments: arguments, input: .nothing, output: .appending(log),
        errorOutput: .appending(log), relation: .group
      ).start())
  }

  /// Fails when one has ended by itself, or the measurement is to end.
  func check() throws {
    try StopRequest.check()
    for process in processes where waitpid(process, nil, WNOHANG) != 0 {
      processes.removeAll { $0 == process }
      throw WorkFailure("\(program) exited: \(Self.tail(of: log))")
    }
  }

  /// Asks until there is an answer: before a server listens there is none. Fails when one of them
  /// ends, or with `trouble` after a minute.
  func wait<Answer>(orFail trouble: String, _ question: () -> Answer?) throws -> Answer {
    let end = SystemClock.milliseconds + PeerProcesses.timeoutMilliseconds
    while true {
      try check()
      if let answer = question() { return answer }
      guard SystemClock.milliseconds < end else {
        throw WorkFailure("\(trouble): \(Self.tail(of: log))")
      }
      SystemClock.pause(milliseconds: 50)
    }
  }

  /// The end of their output, for a message about their failure.
  static func tail(of log: String) -> String {
    let text = (try? Files.read(log)).map { String(decoding: $0.suffix(400), as: UTF8.self) }
    return text ?? ""
  }

  /// Ends all of them.
  func stop() {
    for process in processes { kill(process, SIGKILL) }
    for process in processes { waitpid(process, nil, 0) }
    processes = []
  }

  /// Ports on this host that are free, as texts `127.0.0.1:PORT`.
  static func addresses(_ count: Int, _ kind: PortReservation.Kind = .tcp) throws -> [String] {
    let reservation = PortReservation()
    return try (0..<count).map { _ in "127.0.0.1:\(try reservation.reserve(kind))" }
  }
}
