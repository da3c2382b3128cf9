/// The open connections and their deadlines.
///
/// All timeouts of one phase are equal, so a list in insertion order is sorted by deadline: each
/// transition, and finding the next deadline, is O(1).
struct ConnectionTable {
  /// The input that the server is waiting for on a connection.
  enum Phase: Int {
    /// The end of a request's headers.
    case header
    /// The end of a request's body.
    case body
    /// The next request on a kept-alive connection.
    case idle
    /// The first request line of a new connection.
    case fresh
    /// No input: the handler is running or the response is being sent.
    case untimed
  }

  /// A new connection that has sent nothing for this long counts as idle.
  private static let graceMilliseconds: UInt64 = 1_000

  private struct Slot {
    var descriptor: Int32 = -1
    /// Whether it was shut down to make way for another connection.
    var isEvicted = false
    /// Whether it was accepted over the limit, with no idle connection to evict.
    var isExcess = false
    var phase = Phase.untimed
    var deadlineMilliseconds: UInt64 = 0
    var previous = -1
    var next = -1
    var remoteAddress = ""
    var exchange: HTTPExchange?
  }

  private struct List {
    var head = -1
    var tail = -1
  }

  private var slots: [Slot] = []
  private var freeSlots: [Int] = []
  private var lists = [List](repeating: List(), count: 4)
  private let durationsMilliseconds: [UInt64]
  private(set) var count = 0
  private var evictedCount = 0
  /// The number of connections that have not been evicted.
  var liveCount: Int { count - evictedCount }

  init(headerMilliseconds: Int, bodyMilliseconds: Int, idleMilliseconds: Int) {
    // Indexed by phase; a new connection gets the header timeout.
    durationsMilliseconds =
      [headerMilliseconds, bodyMilliseconds, idleMilliseconds, headerMilliseconds]
      .map(UInt64.init)
  }

  /// Adds an accepted connection and starts its header timeout; returns its slot.
  mutating func open(descriptor: Int32, remoteAddress: String, now: UInt64) -> Int {
    let slot = freeSlots.popLast() ?? slots.count
    if slot == slots.count { slots.append(Slot()) }
    slots[slot].descriptor = descriptor
    slots[slot].remoteAddress = remoteAddress
    count += 1
    enter(.fresh, slot: slot, now: now)
    return slot
  }

  mutating func close(slot: Int) {
    if slots[slot].isEvicted { evictedCount -= 1 }
    enter(.untimed, slot: slot, now: 0)
    slots[slot] = Slot()
    freeSlots.append(slot)
    count -= 1
  }

  mutating func enter(_ phase: Phase, slot: Int, now: UInt64) {
    unlink(slot)
    slots[slot].phase = phase
    guard phase != .untimed else { return }
    slots[slot].deadlineMilliseconds = now + durationsMilliseconds[phase.rawValue]
    slots[slot].previous = lists[phase.rawValue].tail
    let tail = lists[phase.rawValue].tail
    if tail >= 0 { slots[tail].next = slot } else { lists[phase.rawValue].head = slot }
    lists[phase.rawValue].tail = slot
  }

  private mutating func unlink(_ slot: Int) {
    let phase = slots[slot].phase.rawValue
    guard slots[slot].phase != .untimed else { return }
    let previous = slots[slot].previous
    let next = slots[slot].next
    if previous >= 0 { slots[previous].next = next } else { lists[phase].head = next }
    if next >= 0 { slots[next].previous = previous } else { lists[phase].tail = previous }
    slots[slot].previous = -1
    slots[slot].next = -1
  }

  func phase(slot: Int) -> Phase { slots[slot].phase }

  /// The slots of the connections in a timed phase, the oldest first.
  func slots(in phase: Phase) -> [Int] {
    Array(
      sequence(first: lists[phase.rawValue].head) { $0 >= 0 ? slots[$0].next : nil }.filter {
        $0 >= 0
      })
  }

  func isExcess(slot: Int) -> Bool { slots[slot].isExcess }

  mutating func setExcess(_ isExcess: Bool, slot: Int) { slots[slot].isExcess = isExcess }

  func descriptor(slot: Int) -> Int32 { slots[slot].descriptor }

  func remoteAddress(slot: Int) -> String { slots[slot].remoteAddress }

  mutating func setExchange(_ exchange: HTTPExchange?, slot: Int) {
    slots[slot].exchange = exchange
  }

  /// The requests in flight.
  var exchanges: [HTTPExchange] { slots.compactMap(\.exchange) }

  /// The earliest deadline, or `nil` if no connection is in a timed phase.
  var nextDeadlineMilliseconds: UInt64? {
    lists.compactMap { $0.head >= 0 ? slots[$0.head].deadlineMilliseconds : nil }.min()
  }

  /// Evicts the longest-idle connection and returns its socket for the caller to shut down; `nil`
  /// if none is idle.
  mutating func popLongestIdle(now: UInt64) -> Int32? {
    var longest: (slot: Int, since: UInt64)?
    for phase in [Phase.idle, .fresh] {
      let slot = lists[phase.rawValue].head
      guard slot >= 0 else { continue }
      let since = slots[slot].deadlineMilliseconds - durationsMilliseconds[phase.rawValue]
      guard phase == .idle || since + Self.graceMilliseconds <= now else { continue }
      if longest.map({ since < $0.since }) ?? true { longest = (slot, since) }
    }
    guard let slot = longest?.slot else { return nil }
    enter(.untimed, slot: slot, now: now)
    slots[slot].isEvicted = true
    evictedCount += 1
    return slots[slot].descriptor
  }

  /// Removes one connection whose deadline has passed from its list; returns its socket.
  mutating func popExpired(now: UInt64) -> Int32? {
    for list in lists where list.head >= 0 {
      let slot = list.head
      guard slots[slot].deadlineMilliseconds <= now else { continue }
      enter(.untimed, slot: slot, now: now)
      return slots[slot].descriptor
    }
    return nil
  }

  /// The sockets of the connections between two requests, or before the first.
  var idleDescriptors: [Int32] {
    slots.filter { $0.phase == .idle || $0.phase == .fresh }.map(\.descriptor)
  }
}
