import CPlatform
import Glibc
import Platform

/// An epoll event loop for one thread's descriptors, timers and mailboxes; each iteration (a turn)
/// handles one batch of events.
///
/// An iteration waits, reads the clock, drains mailboxes, then calls descriptor handlers, due
/// timers and turn-end hooks. Batched work, such as flushing sockets or driving a node core,
/// belongs in hooks.
///
/// The loop is confined to the thread that created it and is deliberately not `Sendable`: other
/// threads use a ``LoopHandle`` or a ``Mailbox``. Invariants:
///
/// - I1: descriptors, timers and hooks are registered only on the loop's thread.
/// - I2: `now()` does not change within an iteration, except through `refreshClock()`.
/// - I3: a handler is not called after its registration or timer was removed, even if its event was
///   already collected in the same iteration.
package final class EventLoop {
  /// The maximum number of epoll events per iteration.
  package static let eventsPerTurnMax = 256

  private let poll: Int32
  private let owner: pthread_t
  private let waker: Waker
  private let events: UnsafeMutablePointer<cplatform_event>
  private var clock: UInt64
  private var stopping = false
  private var running = false
  private var registrations = SlotTable<(Readiness) -> Void>()
  private var timers = TimerQueue()
  private var inboxes: [(flag: MailFlag, inbox: any Inbox)] = []
  private var turnEndHooks: [() -> Void] = []
  private var wantsAnotherTurn = false
  /// The index of the next hook to run in this iteration; `Int.max` between iterations.
  private var nextHook = Int.max
  private var attachments: [AnyObject] = []

  package private(set) var metrics = EventLoopMetrics()

  /// The handle through which other threads post closures and stop the loop.
  package private(set) var handle: LoopHandle

  /// Creates a loop owned by the calling thread.
  ///
  /// - Throws: ``SystemCallError`` when the kernel has no descriptors left.
  package init() throws {
    owner = pthread_self()
    poll = try SystemCallError.check(System.sockets.makePoll(), "epoll_create1")
    do {
      waker = try Waker()
      try SystemCallError.check(
        System.sockets.watch(poll, waker.descriptor, CPLATFORM_READABLE, EventLoop.wakeTag),
        "epoll_ctl")
    } catch {
      _ = System.sockets.close(poll)
      throw error
    }
    events = .allocate(capacity: EventLoop.eventsPerTurnMax)
    clock = SystemClock.nanoseconds
    let inbox = Mailbox<LoopHandle.Command>(limit: .max, waker: waker)
    handle = LoopHandle(mailbox: inbox)
    inboxes.append(
      (inbox.flag, ReceivingInbox(mailbox: inbox) { [unowned self] in self.execute($0) }))
  }

  deinit {
    for entry in inboxes { entry.inbox.close() }
    events.deallocate()
    _ = System.sockets.close(poll)
  }

  private static let wakeTag = UInt64.max

  // MARK: Time

  /// Returns the start time of the current iteration, in monotonic nanoseconds.
  package func now() -> UInt64 { clock }

  /// The time elapsed since ``now()``, in nanoseconds.
  package var age: UInt64 {
    let current = SystemClock.nanoseconds
    return current > clock ? current - clock : 0
  }

  /// Rereads the clock, for use after work long enough to make the cached time stale.
  @discardableResult
  package func refreshClock() -> UInt64 {
    clock = max(clock, SystemClock.nanoseconds)
    return clock
  }

  // MARK: Descriptors

  /// Watches a descriptor, level-triggered, until the registration is removed.
  ///
  /// - Throws: ``SystemCallError`` when the kernel rejects the descriptor.
  package func register(
    descriptor: Int32, interest: Interest, handler: @escaping (Readiness) -> Void
  ) throws -> Registration {
    requireOwnThread()
    let slot = registrations.insert(handler)
    let result = System.sockets.watch(poll, descriptor, interest.rawValue, slot.tag)
    if result < 0 {
      registrations.remove(slot)
      throw SystemCallError(number: -result, call: "epoll_ctl")
    }
    return Registration(descriptor: descriptor, slot: slot)
  }

  /// Changes a registration's interest set.
  package func modify(_ registration: Registration, interest: Interest) throws {
    requireOwnThread()
    precondition(registrations.contains(registration.slot), "\(registration) is not registered")
    try SystemCallError.check(
      System.sockets.rewatch(
        poll, registration.descriptor, interest.rawValue, registration.slot.tag), "epoll_ctl")
  }

  /// Stops watching; the caller still owns and closes the descriptor.
  package func deregister(_ registration: Registration) {
    requireOwnThread()
    precondition(registrations.contains(registration.slot), "\(registration) is not registered")
    registrations.remove(registration.slot)
    // Failure means that the descriptor was closed already, which also ended the watch.
    _ = System.sockets.unwatch(poll, registration.descriptor)
  }

  // MARK: Timers

  /// Creates a disarmed timer that can be reused until it is cancelled.
  package func makeTimer(_ handler: @escaping () -> Void) -> TimerToken {
    requireOwnThread()
    return timers.insert(handler, repeats: true)
  }

  /// Arms a timer, or reschedules it if already armed. O(log timers).
  package func arm(_ timer: TimerToken, at deadline: UInt64) {
    requireOwnThread()
    timers.arm(timer, at: deadline)
  }

  /// Disarms a timer; it can be armed again.
  package func disarm(_ timer: TimerToken) {
    requireOwnThread()
    timers.disarm(timer)
  }

  /// Schedules a one-shot timer.
  @discardableResult
  package func schedule(at deadline: UInt64, _ handler: @escaping () -> Void) -> TimerToken {
    requireOwnThread()
    let token = timers.insert(handler, repeats: false)
    timers.arm(token, at: deadline)
    return token
  }

  /// Removes a timer; safe to call after it has fired.
  package func cancel(_ timer: TimerToken) {
    requireOwnThread()
    timers.remove(timer)
  }

  // MARK: Mailboxes and hooks

  /// Creates a mailbox whose messages are passed to `receive` in batches, on this loop.
  ///
  /// It holds at most `limit` messages; beyond that `post` returns `.full`.
  package func makeMailbox<Message: Sendable>(
    limit: Int, receive: @escaping ([Message]) -> Void
  ) -> Mailbox<Message> {
    requireOwnThread()
    let mailbox = Mailbox<Message>(limit: limit, waker: waker)
    inboxes.append((mailbox.flag, ReceivingInbox(mailbox: mailbox, receive: receive)))
    return mailbox
  }

  /// Closes and removes a mailbox.
  package func remove<Message>(_ mailbox: Mailbox<Message>) {
    mailbox.close()
    inboxes.removeAll { $0.flag === mailbox.flag }
  }

  /// Adds a hook that runs at the end of every iteration, after all handlers and earlier hooks.
  @discardableResult
  package func onTurnEnd(_ hook: @escaping () -> Void) -> TurnEndHook {
    requireOwnThread()
    turnEndHooks.append(hook)
    return TurnEndHook(index: turnEndHooks.count - 1)
  }

  /// Ensures that `hook`, or every hook if `nil`, runs soon even if no event is pending.
  ///
  /// Costs nothing if the hook has yet to run in this iteration.
  package func requestTurnEnd(of hook: TurnEndHook? = nil) {
    requireOwnThread()
    let index = hook?.index ?? 0
    if index < nextHook { wantsAnotherTurn = true }
  }

  /// Keeps an object alive as long as the loop's thread runs.
  package func attach(_ object: AnyObject) {
    requireOwnThread()
    attachments.append(object)
  }

  func releaseAttachments() { attachments = [] }

  // MARK: Running

  /// Runs the loop until `stop()`.
  package func run() throws {
    requireOwnThread()
    precondition(!running, "the loop is already running")
    running = true
    defer { running = false }
    stopping = false
    while !stopping {
      try turn()
    }
  }

  /// Runs one iteration, waiting at most until `deadline`; for callers that drive the loop.
  package func runOnce(until deadline: UInt64) throws {
    requireOwnThread()
    try turn(waitingUntil: deadline)
  }

  /// Ends `run()` after the current iteration.
  package func stop() {
    requireOwnThread()
    stopping = true
  }

  private func turn(waitingUntil limit: UInt64 = .max) throws {
    let count = try wait(until: limit)
    let start = refreshClock()
    nextHook = 0
    for index in 0..<count {
      dispatch(events[index])
    }
    while let handler = timers.popDue(at: clock) {
      handler()
    }
    for (hookIndex, hook) in turnEndHooks.enumerated() {
      nextHook = hookIndex + 1
      hook()
    }
    nextHook = .max
    let end = SystemClock.nanoseconds
    metrics.record(events: count, turnNanoseconds: end &- start)
  }

  private func wait(until limit: UInt64) throws -> Int {
    var timeout: Int64 = -1
    let deadline = min(timers.earliest ?? .max, limit)
    if wantsAnotherTurn {
      timeout = 0
    } else if deadline != .max {
      let current = SystemClock.nanoseconds
      timeout = deadline > current ? Int64(clamping: deadline - current) : 0
    }
    wantsAnotherTurn = false
    let count = System.sockets.poll(poll, events, Int32(EventLoop.eventsPerTurnMax), timeout)
    return Int(try SystemCallError.check(count, "epoll_pwait"))
  }

  private func dispatch(_ event: cplatform_event) {
    if event.tag == EventLoop.wakeTag {
      waker.drain()
      for entry in inboxes where entry.flag.testAndClear() { entry.inbox.deliver() }
      return
    }
    // A handler called earlier in this iteration may have removed this registration (I3).
    guard let handler = registrations.value(taggedBy: event.tag) else { return }
    handler(Readiness(rawValue: event.readiness))
  }

  private func execute(_ commands: [LoopHandle.Command]) {
    for command in commands {
      switch command {
      case .call(let body): body(self)
      case .stop: stopping = true
      }
    }
  }

  private func requireOwnThread() {
    precondition(
      pthread_equal(pthread_self(), owner) != 0, "the event loop was used off its thread")
  }
}
