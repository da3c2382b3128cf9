import CPlatform
import Synchronization

/// The outcome of posting to a loop.
package enum PostResult: Sendable, Equatable {
  /// The loop will see the message.
  case accepted
  /// The mailbox holds its limit; the poster must hold back or drop.
  case full
  /// The loop is gone.
  case closed
}

/// Hands messages from any thread to a loop, in batches.
///
/// Posting takes a lock and, only when the mailbox was empty, one `eventfd` write. The lock is held
/// for no callback. Refused messages are counted.
package final class Mailbox<Message: Sendable>: Sendable {
  private struct State {
    var messages: [Message] = []
    var closed = false
    var refused: UInt64 = 0
  }

  private let state = Mutex(State())
  private let waker: Waker
  let flag = MailFlag()
  /// The most messages held between two turns of the loop.
  package let limit: Int

  init(limit: Int, waker: Waker) {
    precondition(limit > 0, "a mailbox of limit \(limit) could hold nothing")
    self.limit = limit
    self.waker = waker
  }

  /// Hands over one message.
  package func post(_ message: Message) -> PostResult {
    post(count: 1) { $0.append(message) }
  }

  /// Hands over all messages, or none when they do not fit.
  package func post(contentsOf batch: some Collection<Message>) -> PostResult {
    post(count: batch.count) { $0.append(contentsOf: batch) }
  }

  private func post(count: Int, _ add: (inout [Message]) -> Void) -> PostResult {
    let outcome = state.withLock { state -> (result: PostResult, wake: Bool) in
      if state.closed { return (.closed, false) }
      if count > limit - state.messages.count {
        state.refused += UInt64(count)
        return (.full, false)
      }
      let wasEmpty = state.messages.isEmpty
      add(&state.messages)
      return (.accepted, wasEmpty && count > 0)
    }
    if outcome.wake {
      flag.raise()
      waker.wake()
    }
    return outcome.result
  }

  /// Messages refused because the mailbox was full.
  package var refusedCount: UInt64 { state.withLock { $0.refused } }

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

/// Says that something came into an empty mailbox. A loop has a dozen of them and is woken for one:
/// looking into a generic type of another module takes many times as long.
final class MailFlag: Sendable {
  private let isRaised = Atomic(false)

  func raise() { isRaised.store(true, ordering: .sequentiallyConsistent) }

  /// Whether it was raised; to be called before the messages are taken.
  func lower() -> Bool { isRaised.exchange(false, ordering: .sequentiallyConsistent) }
}

/// A loop's end of a mailbox, whatever its messages are.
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
    descriptor = try SystemCallError.check(cplatform_wake_create(), "eventfd")
  }

  deinit { _ = cplatform_close(descriptor) }

  func wake() {
    let result = cplatform_wake_signal(descriptor)
    precondition(result == 0, "writing to an eventfd failed with \(result)")
  }

  func drain() {
    let result = cplatform_wake_drain(descriptor)
    precondition(result == 0, "reading an eventfd failed with \(result)")
  }
}

/// A loop as other threads see it.
///
/// It takes whatever it is given, for as long as the loop lives: who posts here answers something
/// that the loop has asked for and bounded there, and an answer that got lost would be waited for
/// without end. News that nobody asked for belong into a `Mailbox` with a limit.
package struct LoopHandle: Sendable {
  enum Command: Sendable {
    case call(@Sendable (EventLoop) -> Void)
    case stop
  }

  let mailbox: Mailbox<Command>

  /// Runs a closure on the loop's thread, soon; `.closed` when the loop is gone, never `.full`.
  package func post(_ body: @escaping @Sendable (EventLoop) -> Void) -> PostResult {
    mailbox.post(.call(body))
  }

  /// Asks the loop to end its `run()`.
  @discardableResult
  package func stop() -> PostResult { mailbox.post(.stop) }
}
