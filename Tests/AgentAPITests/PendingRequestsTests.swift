import Primitives
import ServiceKit
import Testing

/// The one place where requests wait.
struct WaitsTests {
  private let waits = PendingRequests()
  private let soon = Instant.origin + .seconds(1)

  @Test func `a wait ends once, with what came or with what was to be said then`() {
    var ends: [String] = []
    let first = waits.begin(.level, until: soon, late: "late") { ends.append($0) }
    let second = waits.begin(.level, until: soon, late: "late") { ends.append($0) }
    #expect(waits.count(.level) == 2)
    waits.end(first, with: "met")
    waits.end(first, with: "again")
    waits.pass(to: .origin + .milliseconds(999))
    #expect(ends == ["met"])
    #expect(waits.due == soon)
    waits.pass(to: soon)
    waits.end(second, with: "after all")
    #expect(ends == ["met", "late"])
    #expect(waits.count(.level) == 0)
    #expect(waits.due == nil)
  }

  @Test func `what is looked for ends its wait as soon as it is there`() {
    var there: Int?
    var ends: [Int?] = []
    for _ in 0..<2 {
      waits.begin(.position, until: soon, found: { there }, completion: { ends.append($0) })
    }
    waits.look()
    #expect(ends.isEmpty)
    there = 7
    waits.look()
    waits.look()
    #expect(ends == [7, 7])
    there = nil
    waits.begin(.position, until: soon, found: { there }, completion: { ends.append($0) })
    waits.pass(to: soon)
    #expect(ends == [7, 7, nil])
  }

  @Test func `whoever is let go on may wait again`() {
    var ends = 0
    func wait() {
      waits.begin(.request, until: soon, found: { ends < 3 ? () : nil }) { _ in
        ends += 1
        wait()
      }
    }
    wait()
    for _ in 0..<5 { waits.look() }
    #expect(ends == 3)
    #expect(waits.count(.request) == 1)
  }
}
