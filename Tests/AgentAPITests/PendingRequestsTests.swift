import Primitives
import ServiceKit
import Testing

/// Completion, polling and timeouts of pending requests.
struct PendingRequestsTests {
  private let pending = PendingRequests()
  private let deadline = Instant.origin + .seconds(1)

  @Test func `a wait completes once, with its result or its timeout value`() {
    var completions: [String] = []
    let first = pending.begin(.level, until: deadline, onTimeout: "late") { completions.append($0) }
    let second = pending.begin(.level, until: deadline, onTimeout: "late") {
      completions.append($0)
    }
    #expect(pending.count(.level) == 2)
    pending.end(first, with: "met")
    pending.end(first, with: "again")
    pending.advance(to: .origin + .milliseconds(999))
    #expect(completions == ["met"])
    #expect(pending.nextDeadline == deadline)
    pending.advance(to: deadline)
    pending.end(second, with: "after all")
    #expect(completions == ["met", "late"])
    #expect(pending.count(.level) == 0)
    #expect(pending.nextDeadline == nil)
  }

  @Test func `a polled wait completes as soon as its value is available`() {
    var value: Int?
    var completions: [Int?] = []
    for _ in 0..<2 {
      pending.begin(
        .position, until: deadline, check: { value }, completion: { completions.append($0) })
    }
    pending.poll()
    #expect(completions.isEmpty)
    value = 7
    pending.poll()
    pending.poll()
    #expect(completions == [7, 7])
    value = nil
    pending.begin(
      .position, until: deadline, check: { value }, completion: { completions.append($0) })
    pending.advance(to: deadline)
    #expect(completions == [7, 7, nil])
  }

  @Test func `a completion handler may start another wait`() {
    var completions = 0
    func wait() {
      pending.begin(.request, until: deadline, check: { completions < 3 ? () : nil }) { _ in
        completions += 1
        wait()
      }
    }
    wait()
    for _ in 0..<5 { pending.poll() }
    #expect(completions == 3)
    #expect(pending.count(.request) == 1)
  }
}
