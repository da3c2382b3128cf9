import AgentAPI
import Records

/// A thread of sockets without a thread: what it is told and what it tells wait until a test lets
/// them go on, each way in its order.
final class SteppedSockets {
  /// Texts that a client may leave unread before it falls behind its crowd.
  static let unreadMax = 3

  private var orders: [() -> Void] = []
  private var reports: [() -> Void] = []

  func order(_ work: @escaping () -> Void) { orders.append(work) }
  func report(_ work: @escaping () -> Void) { reports.append(work) }

  /// Does what was asked for first; false when there is nothing.
  func obeyNext() -> Bool {
    guard !orders.isEmpty else { return false }
    orders.removeFirst()()
    return true
  }

  /// Tells the loop what happened first; false when nothing did.
  func reportNext() -> Bool {
    guard !reports.isEmpty else { return false }
    reports.removeFirst()()
    return true
  }
}

/// A client's socket, from which it reads when a test makes it.
final class RecordingLine: SocketLine {
  private let sockets: SteppedSockets
  private var unread: [[UInt8]] = []
  private var unreported: Int?
  private(set) var texts: [[UInt8]] = []
  private(set) var closeCode: UInt16?
  private(set) var pendingBytes = 0
  var onDrained: (() -> Void)?

  init(_ sockets: SteppedSockets) { self.sockets = sockets }

  var unreadCount: Int { unread.count }

  func send(_ text: [UInt8]) {
    pendingBytes += text.count
    sockets.order { [self] in
      unreported = (unreported ?? 0) + text.count
      unread.append(text)
    }
  }

  func close(_ code: UInt16, _ reason: String) { closeCode = closeCode ?? code }

  /// Takes a text that all get; false when too many are unread.
  func give(_ text: [UInt8]) -> Bool {
    unread.append(text)
    return unread.count <= SteppedSockets.unreadMax
  }

  func reportDrain() { unreported = unreported ?? 0 }

  /// Reads up to so many texts.
  func read(_ count: Int = .max) {
    texts += unread.prefix(count)
    unread.removeFirst(min(count, unread.count))
    guard unread.isEmpty, let bytes = unreported else { return }
    unreported = nil
    sockets.report { [self] in
      pendingBytes -= bytes
      if pendingBytes == 0 { onDrained?() }
    }
  }
}

/// Lines that are sent the same.
final class RecordingGroup: BroadcastGroup {
  private let sockets: SteppedSockets
  private var seats: [(line: RecordingLine, number: UInt64)] = []
  private var underWay = 0
  var onReady: (() -> Void)?
  var onBehind: ((UInt64, String) -> Void)?

  init(_ sockets: SteppedSockets) { self.sockets = sockets }

  func send(_ text: [UInt8], mark: String?) -> Bool {
    underWay += 1
    sockets.order { [self] in
      for seat in seats where !seat.line.give(text) {
        guard let mark else { continue }
        seats.removeAll { $0.number == seat.number }
        sockets.report { [self] in onBehind?(seat.number, mark) }
        seat.line.reportDrain()
      }
      sockets.report { [self] in
        underWay -= 1
        if underWay == 1 { onReady?() }
      }
    }
    return underWay < 2
  }

  func admit(_ line: any SocketLine, seat: UInt64) {
    guard let line = line as? RecordingLine else { return }
    sockets.order { [self] in seats.append((line, seat)) }
  }

  func dismiss(_ line: any SocketLine) {
    sockets.order { [self] in seats.removeAll { $0.line === line } }
  }

  func end() { sockets.order { [self] in seats = [] } }
}
