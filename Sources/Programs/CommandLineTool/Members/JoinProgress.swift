internal import Configuration
internal import Platform
internal import ProgramKit

/// The state of a joining node as seen on its host, which has no token.
enum JoinProgress {
  /// The reason why the node has given up.
  struct Refusal: Error, CustomStringConvertible { let description: String }

  /// The state in which a node no longer needs `node join`.
  enum Outcome {
    /// An initial member waits for the others, which may be started later.
    case waiting(String)
    /// The node is a member.
    case running
    /// The change that invited the node has no steps left.
    case changed(AdminStatusView.OwnChange)
  }

  private static let admissionMilliseconds = 30_000

  /// Returns the processes that run a directory's node. One that is not admitted has no admin
  /// socket.
  static func processes(in directory: String) -> [ProcessIdentity] {
    Files.namesIfReadable(in: "/proc").compactMap { Int32($0) }.filter { pid in
      // Other users' processes cannot be read, and any may exit.
      let words = ((try? Files.read("/proc/\(pid)/cmdline")) ?? []).split(separator: 0).map {
        String(decoding: $0, as: UTF8.self)
      }
      return words.dropFirst().starts(with: ["node", "start"])
        && words.contains { Files.areSame(Files.resolve($0, in: "/proc/\(pid)/cwd"), directory) }
    }.compactMap(ProcessIdentity.init(current:))
  }

  /// Returns why the node has given up, if it has.
  static func refusal(in directory: String) -> String? {
    Files.contents(of: "\(directory)/\(NodeConfiguration.refusedFileName)").map {
      ScreenText.sanitized(String(String(decoding: $0, as: UTF8.self).trimmed))
    }
  }

  /// Returns why a running node is not admitted yet.
  static func obstacle(in directory: String) -> String? {
    // A node with unreadable settings does not run.
    guard !processes(in: directory).isEmpty,
      let text = (try? HealthEndpoint(ofNodeIn: directory))?.probe(
        isLive: false, milliseconds: 2_000, warning: { _ in }
      ).text
    else { return nil }
    return ScreenText.sanitized(String(text.trimmingPrefix(": ")))
  }

  /// Prints the node's progress until it has an outcome. An invited node `hasChange`.
  static func follow(
    in directory: String, _ process: ProcessIdentity?, hasChange: Bool, milliseconds: Int,
    _ console: Console
  ) throws -> Outcome {
    let isInitialMember = !Files.exists("\(directory)/\(NodeConfiguration.joinTokenFileName)")
    var backoff = Backoff(milliseconds: milliseconds, delayMin: 50, delayMax: 500)
    var progress = ProgressLines(console)
    let start = SystemClock.milliseconds
    while backoff.wait() {
      let hasExited = process.map { !$0.isAlive } ?? false
      if let reason = refusal(in: directory) { throw Refusal(description: reason) }
      if hasExited {
        throw WorkFailure(
          "the node has exited: "
            + (NodeLog("\(directory)/\(LocalCluster.logName)").lastError ?? "see its log")
        )
      }
      if isInitialMember, Files.exists("\(directory)/\(NodeConfiguration.inquiryFileName)") {
        guard SystemClock.milliseconds > start + min(milliseconds / 2, 5_000),
          let reason = obstacle(in: directory)
        else { continue }
        // The only initial member awaits nobody, and starts by itself.
        guard try isSoleInitialMember(directory) else { return .waiting(reason) }
        progress.show("listening for members of an earlier run of the cluster")
        continue
      }
      guard isInitialMember || Files.exists("\(directory)/\(NodeConfiguration.joinedFileName)")
      else {
        guard SystemClock.milliseconds > start + 3_000 else { continue }
        let reason = obstacle(in: directory) ?? "the node does not run; see its log"
        progress.show(reason)
        guard SystemClock.milliseconds < start + admissionMilliseconds else {
          throw WorkFailure("not admitted yet: \(reason)")
        }
        continue
      }
      if !hasChange, AdminRequests.isRunning(directory) { return .running }
      guard let change = try ownChange(in: directory) else {
        progress.show("the node is catching up")
        continue
      }
      if change.isRemoved {
        throw WorkFailure("the node was removed; stop it, and join a new one in another --dir")
      }
      if change.phase == .cancelled {
        throw WorkFailure("the node is a member, but its change was revoked; see member changes")
      }
      guard change.phase.isInProgress else { return .changed(change) }
      progress.show(change.step)
    }
    throw WorkFailure("the node is still joining; run the command again, or see member changes")
  }

  /// Describes the roles of a node that has joined.
  static func summary(_ change: AdminStatusView.OwnChange) -> String {
    let roles =
      (change.votes ? "as a voter" : "without a vote")
      + (change.validates ? " and as a validator" : "")
    return change.phase == .standby ? "\(roles); \(ScreenText.sanitized(change.step))" : roles
  }

  private static func isSoleInitialMember(_ directory: String) throws -> Bool {
    let settings = try NodeSettings(contentsOf: "\(directory)/\(NodeSettings.fileName)")
    return try Genesis(contentsOf: Files.resolve(settings.genesisFile, in: directory)).voters.count
      == 1
  }

  private static func ownChange(in directory: String) throws -> AdminStatusView.OwnChange? {
    do {
      return try AdminRequests.status(of: directory).change
    } catch  where !(error is MalformedResponse) {
      // The socket opens once the node has a snapshot.
      return nil
    }
  }
}
