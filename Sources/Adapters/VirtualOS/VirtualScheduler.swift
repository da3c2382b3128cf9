internal import Glibc
internal import Platform
internal import Primitives
internal import Reactor

/// A discrete-event scheduler of threads. Computing takes no time; a woken thread runs after
/// a random latency, and so the seed decides the interleaving.
///
/// Safe: one thread runs at a time (V1).
final class VirtualScheduler: Scheduler, @unchecked Sendable {
  private struct Handle: ThreadHandle {
    let thread: VirtualThread
    let scheduler: VirtualScheduler

    func join() { scheduler.wait(on: thread.joiners) { thread.hasEnded } }
  }

  /// The monotonic time at the start, as on a host that has been up for a day.
  static let origin: UInt64 = 86_400_000_000_000

  private(set) var now = VirtualScheduler.origin
  private(set) var current: VirtualThread
  var audit = AuditHash()
  var onSecond: ((_ elapsedSeconds: UInt64) -> Void)?
  private var next: VirtualThread?
  private var timers = TimerQueue()
  private var random: Xoshiro256
  private var threadCount: UInt64 = 0
  /// The waiters of locks and conditions, by address. Used only for lookup.
  private var waiters: [UnsafeRawPointer: WaitQueue] = [:]
  private var lockWaiterCount = 0
  private var nextAlarm: UInt64 = 0
  private var nextSecond: UInt64 = 0

  init(seed: UInt64, firstProcess: VirtualProcess) {
    random = Xoshiro256(seed: seed, purpose: "scheduler")
    current = VirtualThread(0, in: firstProcess)
    adopt(current)
  }

  // MARK: Events and waiting

  /// Schedules work of the kernel, which must not block.
  func schedule(at time: UInt64, _ event: @escaping () -> Void) {
    timers.arm(timers.insert(event, repeats: false), at: time)
  }

  /// Blocks until a condition holds, checking it whenever the queue is woken; false on timeout.
  @discardableResult func wait(
    on queue: WaitQueue, until deadline: UInt64 = .max, for condition: () -> Bool
  ) -> Bool {
    while !condition() {
      guard now < deadline else { return false }
      block(on: queue, until: deadline)
    }
    return true
  }

  func wake(_ queue: WaitQueue) {
    for thread in exchange(&queue.threads, with: []) { arm(thread, at: now + latency()) }
  }

  /// Sometimes lets other threads run first.
  func preempt() { if random.next(below: 16) as Int == 0, !current.hasEnded { pause(until: now) } }

  // MARK: Threads

  @discardableResult func start(in process: VirtualProcess, _ body: @escaping @Sendable () -> Void)
    -> VirtualThread
  {
    threadCount += 1
    let thread = VirtualThread(threadCount, in: process)
    thread.body = body
    adopt(thread)
    arm(thread, at: now + latency())
    _ = HostThread { [self] in
      thread.suspend()
      thread.body?()
      // Deinitializers may block, so they must run before the handoff.
      Self.release(thread.body.take())
      end(thread)
      nextThread().resume()
    }
    return thread
  }

  /// Ends the threads of a process. If the caller is one, it must then call `exitIfKilled`.
  func kill(_ process: VirtualProcess) {
    for thread in process.threads {
      end(thread)
      if thread !== current { thread.resume() }
    }
  }

  func exitIfKilled() {
    guard current.hasEnded else { return }
    nextThread().resume()
    pthread_exit(nil)
  }

  @inline(never) @_optimize(none) private static func release(
    _ body: consuming (@Sendable () -> Void)?
  ) {}

  private func adopt(_ thread: VirtualThread) {
    thread.process.threads.append(thread)
    thread.timer = timers.insert(
      { [self] in
        thread.dueAt = .max
        if let stopped = thread.process.stopped {
          stopped.threads.append(thread)
        } else {
          next = thread
        }
      }, repeats: true)
  }

  private func end(_ thread: VirtualThread) {
    thread.hasEnded = true
    if let timer = thread.timer.take() { timers.remove(timer) }
    thread.process.threads.removeAll { $0 === thread }
    wake(thread.joiners)
  }

  /// Mostly that of an idle host, and now and then that of a busy one.
  private func latency() -> UInt64 {
    random.next(in: 1_000...(random.next(below: 128) as Int == 0 ? 3_000_000 : 30_000))
  }

  private func arm(_ thread: VirtualThread, at time: UInt64) {
    guard time < thread.dueAt, let timer = thread.timer else { return }
    thread.dueAt = time
    timers.arm(timer, at: time)
  }

  private func block(on queue: WaitQueue?, until deadline: UInt64) {
    let thread = current
    queue?.threads.append(thread)
    if deadline < 1 << 63 { arm(thread, at: max(now, deadline) + latency()) }
    let next = nextThread()
    if next !== thread {
      next.resume()
      thread.suspend()
    }
    queue?.threads.removeAll { $0 === thread }
  }

  /// Advances the time through the kernel's events until a thread is due.
  private func nextThread() -> VirtualThread {
    while let time = timers.earliest {
      now = max(now, time)
      if now >= nextAlarm { reportProgress() }
      let event = timers.popDue(at: now)
      event?()
      guard let thread = next.take() else { continue }
      audit.add(now ^ thread.number << 48)
      current = thread
      return thread
    }
    preconditionFailure("every thread is blocked for good")
  }

  private func reportProgress() {
    // SIGALRM ends a run whose virtual time has stopped.
    alarm(300)
    nextAlarm = now + 100_000_000
    let elapsedSeconds = (now - Self.origin) / 1_000_000_000
    guard elapsedSeconds >= nextSecond else { return }
    nextSecond = elapsedSeconds + 1
    onSecond?(elapsedSeconds)
  }

  private func block(at address: UnsafeRawPointer, until deadline: UInt64) {
    let queue = waiters[address] ?? WaitQueue()
    waiters[address] = queue
    block(on: queue, until: deadline)
    // The address may be reused, which must have no effect on the run.
    if let remaining = waiters[address], remaining.threads.isEmpty { waiters[address] = nil }
  }

  // MARK: Scheduler

  func time(_ clock: clockid_t) -> UInt64 {
    // A loop that waits for the clock must end.
    now += 20
    return switch clock {
    case CLOCK_MONOTONIC: now
    case CLOCK_REALTIME: current.process.machine.wallNanoseconds(elapsed: now - Self.origin)
    default: 0
    }
  }

  func pause(until deadline: UInt64) { block(on: nil, until: deadline) }

  func startThread(_ body: @escaping @Sendable () -> Void) -> any ThreadHandle {
    Handle(thread: start(in: current.process, body), scheduler: self)
  }

  func lowerPriority(niceness: Int32, isBackground: Bool) {}

  func lock(_ lock: RawLock) {
    while pthread_mutex_trylock(lock) != 0 {
      lockWaiterCount += 1
      block(at: lock, until: .max)
      lockWaiterCount -= 1
    }
  }

  func unlock(_ lock: RawLock) {
    pthread_mutex_unlock(lock)
    if lockWaiterCount > 0, let queue = waiters.removeValue(forKey: lock) { wake(queue) }
  }

  func wait(for condition: RawCondition, releasing lock: RawLock, until deadline: UInt64?) -> Bool {
    unlock(lock)
    block(at: condition, until: deadline ?? .max)
    self.lock(lock)
    return now < (deadline ?? .max)
  }

  func broadcast(_ condition: RawCondition) {
    guard let queue = waiters.removeValue(forKey: condition) else { return }
    wake(queue)
    preempt()
  }
}
