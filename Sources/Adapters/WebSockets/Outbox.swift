import Reactor

/// Buffers messages for another loop and posts them in order at the end of each iteration.
///
/// Messages that do not fit in the mailbox are retried shortly, so none is lost or reordered. The
/// caller must bound the number in flight.
final class Outbox<Message: Sendable> {
  private static var retryNanoseconds: UInt64 { 1_000_000 }

  private unowned let loop: EventLoop
  private let mailbox: Mailbox<Message>
  private var pending: [Message] = []
  private let retry: TimerToken
  private var hook: TurnEndHook?

  init(from loop: EventLoop, to mailbox: Mailbox<Message>) {
    self.loop = loop
    self.mailbox = mailbox
    // The timer only triggers an iteration, whose turn-end hook flushes.
    retry = loop.makeTimer {}
    hook = loop.onTurnEnd { [weak self] in self?.flush() }
  }

  func add(_ message: Message) {
    pending.append(message)
    loop.requestTurnEnd(of: hook)
  }

  private func flush() {
    while !pending.isEmpty {
      let count = min(pending.count, mailbox.limit)
      switch mailbox.post(contentsOf: pending[..<count]) {
      case .accepted: pending.removeFirst(count)
      case .full: return loop.arm(retry, at: loop.now() + Self.retryNanoseconds)
      case .closed: pending = []
      }
    }
  }
}
