import AgentAPI
import Records

/// A mock socket thread. Commands to it and reports from it wait in two FIFO queues until a test
/// runs them.
final class SteppedSockets {
  /// The number of messages that a client may leave unread before it lags behind its group.
  static let unreadMax = 3

  private var commands: [() -> Void] = []
  private var reports: [() -> Void] = []

  func enqueueCommand(_ work: @escaping () -> Void) { commands.append(work) }
  func enqueueReport(_ work: @escaping () -> Void) { reports.append(work) }

  /// Runs the oldest command. Returns false if there is none.
  func runNextCommand() -> Bool {
    guard !commands.isEmpty else { return false }
    commands.removeFirst()()
    return true
  }

  /// Delivers the oldest report to the event loop. Returns false if there is none.
  func deliverNextReport() -> Bool {
    guard !reports.isEmpty else { return false }
    reports.removeFirst()()
    return true
  }
}

/// A mock client socket whose reads a test controls.
final class RecordingSocket: MessageSocket {
  private let sockets: SteppedSockets
  private var unread: [[UInt8]] = []
  private var unreportedBytes: Int?
  private(set) var texts: [[UInt8]] = []
  private(set) var closeCode: UInt16?
  private(set) var pendingBytes = 0
  var onDrained: (() -> Void)?

  init(_ sockets: SteppedSockets) { self.sockets = sockets }

  var unreadCount: Int { unread.count }

  func send(_ text: [UInt8]) {
    pendingBytes += text.count
    sockets.enqueueCommand { [self] in
      unreportedBytes = (unreportedBytes ?? 0) + text.count
      unread.append(text)
    }
  }

  func close(_ code: UInt16, _ reason: String) { closeCode = closeCode ?? code }

  /// Queues a broadcast message. Returns false if too many are unread.
  func receiveBroadcast(_ text: [UInt8]) -> Bool {
    unread.append(text)
    return unread.count <= SteppedSockets.unreadMax
  }

  func reportDrain() { unreportedBytes = unreportedBytes ?? 0 }

  /// Reads up to `count` messages.
  func read(_ count: Int = .max) {
    texts += unread.prefix(count)
    unread.removeFirst(min(count, unread.count))
    guard unread.isEmpty, let bytes = unreportedBytes else { return }
    unreportedBytes = nil
    sockets.enqueueReport { [self] in
      pendingBytes -= bytes
      if pendingBytes == 0 { onDrained?() }
    }
  }
}

/// A group of mock sockets that receive the same messages.
final class RecordingGroup: BroadcastGroup {
  private let sockets: SteppedSockets
  private var members: [(line: RecordingSocket, number: UInt64)] = []
  private var inFlight = 0
  var onReady: (() -> Void)?
  var onLagging: ((UInt64, String) -> Void)?

  init(_ sockets: SteppedSockets) { self.sockets = sockets }

  func send(_ text: [UInt8], cursor: String?) -> Bool {
    inFlight += 1
    sockets.enqueueCommand { [self] in
      for member in members where !member.line.receiveBroadcast(text) {
        guard let cursor else { continue }
        members.removeAll { $0.number == member.number }
        sockets.enqueueReport { [self] in onLagging?(member.number, cursor) }
        member.line.reportDrain()
      }
      sockets.enqueueReport { [self] in
        inFlight -= 1
        if inFlight == 1 { onReady?() }
      }
    }
    return inFlight < 2
  }

  func add(_ socket: any MessageSocket, member: UInt64) {
    guard let socket = socket as? RecordingSocket else { return }
    sockets.enqueueCommand { [self] in members.append((socket, member)) }
  }

  func remove(_ socket: any MessageSocket) {
    sockets.enqueueCommand { [self] in members.removeAll { $0.line === socket } }
  }

  func end() { sockets.enqueueCommand { [self] in members = [] } }
}
