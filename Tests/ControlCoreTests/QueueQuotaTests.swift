import ControlCore
import Primitives
import Records
import Testing

struct QueueQuotaTests {
  @Test func `full peerings leave room for the others, and ending one releases its quota`() {
    var bounds = ControlBounds()
    bounds.queueBytes = 352 * 256
    var harness = StateHarness(bounds: bounds, protocolVersion: 8)
    let target = harness.create("target")
    func fill(_ source: SwarmNumber) -> Int {
      (0..<256).count { _ in
        harness.apply(.swarm(source, .enqueue(MessageSpec(to: target, .notify, body: []), at: 1)))
          == .swarmsChanged
      }
    }
    let sources = (0..<20).map { harness.create("s\($0)") }
    let counts = sources.map { source in
      harness.apply(.swarm(source, .setPeering(Peering(with: target, send: [.notify]))))
      harness.apply(.swarm(target, .setPeering(Peering(with: source, accept: [.notify]))))
      return fill(source)
    }
    #expect(counts == [64, 64] + Array(repeating: 4, count: 18))
    let inbox = harness.state.inbox(of: target, at: 5_001)
    #expect((inbox.openCount, inbox.ageSeconds, inbox.congestedSources.count) == (200, 5, 20))
    harness.apply(.swarm(sources[0], .terminate(isForced: true, at: 2)))
    harness.apply(.swarm(target, .setPeering(Peering(with: sources[1]))))
    harness.apply(.expireSwarmTimers(at: 2))
    #expect(harness.state.queue.openCount(for: target) == 72)
    #expect(fill(sources[2]) == 56)
  }

  @Test func `repeating syncs take turns`() throws {
    var harness = StateHarness(protocolVersion: 8)
    let (source, target) = harness.pair()
    for priority: UInt8 in [5, 9, 1] {
      var spec = MessageSpec(to: target, .sync, body: [])
      (spec.priority, spec.periodSeconds) = (priority, 1)
      harness.apply(.swarm(source, .enqueue(spec, at: 0)))
    }
    let order = try stride(from: UInt64(0), to: 12_000, by: 2_000).map { time in
      harness.apply(.expireSwarmTimers(at: time))
      harness.apply(.swarm(target, .claim([.sync], limit: 1, leaseSeconds: 9, at: time)))
      let sync = try #require(harness.state.queue.claimed(with: harness.state.revision).first)
      harness.apply(.swarm(target, .settle(sync.id, token: sync.token, .ack, result: [], at: time)))
      return sync.spec.priority
    }
    #expect(order == [9, 5, 1, 9, 5, 1])
  }

  @Test func `a claim is extended, a dead message requeued and a waiting one cancelled`() throws {
    var harness = StateHarness(protocolVersion: 8)
    let (source, target) = harness.pair()
    var spec = MessageSpec(to: target, .notify, body: [])
    (spec.attemptsMax, spec.expiresSeconds) = (1, 20)
    harness.apply(.swarm(source, .enqueue(spec, at: 0)))
    let message = try #require(harness.claim(target, at: 0).first)
    let extend = SwarmCommand.extend(message.id, token: message.token, leaseSeconds: 9, at: 500)
    let revive = SwarmCommand.revive(message.id, expiresSeconds: 5, at: 60_000)
    let cancel = SwarmCommand.cancel(message.id, at: 60_000)
    func state(at time: UInt64) -> QueuedMessage.State? {
      harness.apply(.expireSwarmTimers(at: time))
      return harness.state.queue[message.id]?.state
    }
    harness.apply(.swarm(target, extend))
    #expect(harness.apply(.swarm(target, revive)) == .refused(.swarm(.wrongState)))
    #expect(harness.apply(.swarm(source, cancel)) == .refused(.swarm(.wrongState)))
    #expect([9_499, 9_500].map(state) == [.claimed, .dead])
    #expect(harness.state.inbox(of: target, at: 0).deadCount == 1)
    #expect(harness.apply(.swarm(target, extend)) == .refused(.swarm(.claimLost)))
    #expect(harness.apply(.swarm(source, revive)) == .refused(.swarm(.unknownMessage)))
    harness.apply(.swarm(target, revive))
    #expect(state(at: 64_000) == .queued)
    #expect(harness.apply(.swarm(target, cancel)) == .refused(.swarm(.unknownMessage)))
    harness.apply(.swarm(source, cancel))
    #expect(state(at: 64_000) == .cancelled)
    #expect(harness.state.inbox(of: target, at: 0) == harness.state.inbox(of: source, at: 0))
  }
}
