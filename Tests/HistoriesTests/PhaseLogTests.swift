import Histories
import Testing

struct PhaseLogTests {
  @Test func `changes within 50 ms of a phase's start share it, except for the first phase`() {
    var log = PhaseLog(first: FaultPhase("no fault", from: 0))
    var kill = FaultPhase("kill", from: 1)
    kill.isDisruptive = true
    kill.stopped = [0, 1]
    var start = FaultPhase("start", from: 50_000_001)
    start.stopped = [1]
    for phase in [kill, start, FaultPhase("heal", from: 50_000_002)] { log.add(phase) }
    #expect(log.phases.map(\.label) == ["no fault", "kill, start", "heal"])
    #expect(log.phases.map(\.start) == [0, 1, 50_000_002])
    #expect(log.phases[1].isDisruptive && log.phases[1].stopped == [1])
  }
}
