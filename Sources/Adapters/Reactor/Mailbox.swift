internal import Platform
import Synchronization

/// The outcome of posting to a loop.
package enum PostResult: Sendable, Equatable {
  /// The message is queued for the loop.
  case accepted
  /// The mailbox is at its limit; the sender must apply backpressure or drop the message.
  case full
  /// The loop has shut down.
  case closed
}

/// A bounded queue that delivers messages from any thread to a loop, in batches.
///
/// Posting costs a lock and, only if the mailbox was empty, one `eventfd` write. The lock is never
/// held during a callback. Rejected messages are counted.
package final class Mailbox<Message: Sendable>: Sendable {
  private struct State {
    var messages: [Message] = []
    var closed = false
    var rejected: UInt64 = 0
  }

  private let state = Lock(State())
  private let waker: Waker
  let flag = MailFlag()
  /// The maximum number of messages queued between two loop iterations.
  package let limit: Int

  init(limit: Int, waker: Waker) {
    precondition(limit > 0, "a mailbox of limit \(limit) could hold nothing")
    self.limit = limit
    self.waker = waker
  }

  /// Enqueues one message.
  package func post(_ message: Message) -> PostResult {
    post(count: 1) { $0.append(message) }
  }

  /// Enqueues all messages, or none if they do not fit.
  package func post(contentsOf batch: some Collection<Message>) -> PostResult {
    post(count: batch.count) { $0.append(contentsOf: batch) }
  }

  private func post(count: Int, _ add: (inout [Message]) -> Void) -> PostResult {
    let outcome = state.withLock { state -> (result: PostResult, wake: Bool) in
      if state.closed { return (.closed, false) }
      if count > limit - state.messages.count {
        state.rejected += UInt64(count)
        return (.full, false)
      }
      let wasEmpty = state.messages.isEmpty
      add(&state.messages)
      return (.accepted, wasEmpty && count > 0)
    }
    if outcome.wake {
      flag.set()
      waker.wake()
    }
    return outcome.result
  }

  /// Messages rejected because the mailbox was full.
  package var rejectedCount: UInt64 { state.withLock { $0.rejected } }

  func take() -> [Message] {
    state.withLock { state in
      let messages = state.messages
      state.messages = []
      return messages
    }
  }

  func close() {
    state.withLock { state in
      state.closed = true
      state.messages = []
    }
  }
}

/// A flag set when a mailbox becomes non-empty. A loop has about a dozen mailboxes and wakes for
/// one; checking the flag is many times faster than calling cross-module generic code.
final class MailFlag: Sendable {
  private let isSet = Atomic(false)

  func set() { isSet.store(true, ordering: .sequentiallyConsistent) }

  /// Clears the flag and returns whether it was set. Call before draining the messages.
  func testAndClear() -> Bool { isSet.exchange(false, ordering: .sequentiallyConsistent) }
}

/// The type-erased receiving end of a mailbox.
protocol Inbox: AnyObject {
  func deliver()
  func close()
}

final class ReceivingInbox<Message: Sendable>: Inbox {
  let mailbox: Mailbox<Message>
  let receive: ([Message]) -> Void

  init(mailbox: Mailbox<Message>, receive: @escaping ([Message]) -> Void) {
    (self.mailbox, self.receive) = (mailbox, receive)
  }

  func deliver() {
    let messages = mailbox.take()
    if !messages.isEmpty { receive(messages) }
  }

  func close() { mailbox.close() }
}

/// The `eventfd` that ends a loop's wait.
final class Waker: Sendable {
  let descriptor: Int32

  init() throws {
    descriptor = try SystemCallError.check(System.sockets.makeWaker(), "eventfd")
  }

  deinit { _ = System.sockets.close(descriptor) }

  func wake() {
    let result = System.sockets.wake(descriptor)
    precondition(result == 0, "writing to an eventfd failed with \(result)")
  }

  func drain() {
    let result = System.sockets.drain(descriptor)
    precondition(result == 0, "reading an eventfd failed with \(result)")
  }
}

/// A thread-safe handle to an event loop.
///
/// Its queue is unbounded: it carries completions of work that the loop itself requested and
/// bounded, and the loop would wait forever for a dropped one. Unsolicited events belong in a
/// bounded `Mailbox`.
package struct LoopHandle: Sendable {
  enum Command: Sendable {
    case call(@Sendable (EventLoop) -> Void)
    case stop
  }

  let mailbox: Mailbox<Command>

  /// Schedules a closure on the loop's thread. Returns `.closed` after shutdown, never `.full`.
  package func post(_ body: @escaping @Sendable (EventLoop) -> Void) -> PostResult {
    mailbox.post(.call(body))
  }

  /// Asks the loop to end its `run()`.
  @discardableResult
  package func stop() -> PostResult { mailbox.post(.stop) }
}
