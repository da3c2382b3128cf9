import QUICTransport
import Reactor
import Testing

@Suite struct RequestTests {
  private func sendRequest(
    _ requester: TestNode, _ responder: TestNode, _ frame: [UInt8] = [1, 2]
  ) throws -> RequestID {
    let id = try #require(requester.connection(to: responder))
    guard case .sent(let request) = requester.transport.request(frame, to: id) else {
      throw NotSentError()
    }
    return request
  }

  private struct NotSentError: Error {}

  @Test func `a response of several frames arrives and completes`() throws {
    let world = try TestNetwork()
    let (requester, responder) = (try world.node(1), try world.node(2))
    try world.connect(requester, to: responder)
    responder.onRequest = { id, frame in
      #expect(responder.transport.respond(to: id, frame: frame + [3], last: false) == .queued)
      #expect(responder.transport.respond(to: id, frame: [4], last: true) == .queued)
    }
    let request = try sendRequest(requester, responder)
    try world.run("the answer ends") { requester.ends[request] != nil }
    #expect(requester.responses[request] == [[1, 2, 3], [4]])
    #expect(requester.ends[request] == .complete)
  }

  @Test func `an empty response completes`() throws {
    let world = try TestNetwork()
    let (requester, responder) = (try world.node(1), try world.node(2))
    try world.connect(requester, to: responder)
    responder.onRequest = { id, _ in
      #expect(responder.transport.finishResponse(to: id) == .queued)
    }
    let request = try sendRequest(requester, responder)
    try world.run("the answer ends") { requester.ends[request] != nil }
    #expect(requester.responses[request] == nil)
    #expect(requester.ends[request] == .complete)
  }

  @Test func `the acceptor can also send many consecutive requests`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    try world.connect(dialler, to: acceptor)
    dialler.onRequest = { id, frame in
      _ = dialler.transport.respond(to: id, frame: frame, last: true)
    }
    // Exceeds the concurrency limit, so stream credit must be returned.
    for number in 0..<100 {
      let request = try sendRequest(acceptor, dialler, numbered(number, bytes: 200))
      try world.run("answer \(number)") { acceptor.ends[request] != nil }
      #expect(acceptor.responses[request] == [numbered(number, bytes: 200)])
    }
  }

  @Test func `a response larger than every window streams through`() throws {
    let world = try TestNetwork()
    let requester = try world.node(1)
    let responder = try world.node(2) { $0.requestWindowBytes = 64 << 10 }
    try world.connect(requester, to: responder)
    let total = 400
    var next = 0
    func push(_ id: RequestID) {
      while next < total {
        let frame = numbered(next, bytes: 10_000)
        guard responder.transport.respond(to: id, frame: frame, last: next == total - 1) == .queued
        else { return }
        next += 1
      }
    }
    responder.onRequest = { id, _ in push(id) }
    responder.onResponseWritable = { push($0) }
    let request = try sendRequest(requester, responder)
    try world.run("the answer ends") { requester.ends[request] != nil }
    #expect(requester.ends[request] == .complete)
    let frames = try #require(requester.responses[request])
    #expect(frames.count == total)
    #expect(frames.enumerated().allSatisfy { $1 == numbered($0, bytes: 10_000) })
  }

  @Test func `requests beyond the peer's limit get backpressure`() throws {
    let world = try TestNetwork()
    let requester = try world.node(1)
    let responder = try world.node(2) { $0.requestsMax = 3 }
    try world.connect(requester, to: responder)
    let id = try #require(requester.connection(to: responder))
    let first = try (0..<3).map { _ in try sendRequest(requester, responder) }
    #expect(requester.transport.request([1], to: id) == .full)
    try world.run("three are asked") { responder.requests.count == 3 }
    for request in responder.requests {
      #expect(responder.transport.respond(to: request.id, frame: [1], last: true) == .queued)
    }
    try world.run("three are answered") { first.allSatisfy { requester.ends[$0] == .complete } }
    var fourth = requester.transport.request([1], to: id)
    try world.run("a place is free again") {
      if fourth == .full { fourth = requester.transport.request([1], to: id) }
      return fourth != .full
    }
  }

  @Test func `the responder is notified when the requester cancels`() throws {
    let world = try TestNetwork()
    let (requester, responder) = (try world.node(1), try world.node(2))
    try world.connect(requester, to: responder)
    let request = try sendRequest(requester, responder)
    try world.run("the request arrives") { responder.requests.count == 1 }
    requester.transport.cancel(request)
    try world.run("the answerer hears of it") { responder.cancelledRequests.count == 1 }
    let id = responder.requests[0].id
    #expect(responder.transport.respond(to: id, frame: [1], last: true) == .notConnected)
    #expect(requester.ends[request] == nil)
  }

  @Test func `a request canceled before it is sent frees its slot`() throws {
    let world = try TestNetwork()
    let (requester, responder) = (try world.node(1), try world.node(2))
    try world.connect(requester, to: responder)
    responder.onRequest = { id, _ in _ = responder.transport.respond(to: id, frame: [1], last: true)
    }
    for _ in 0..<50 {
      requester.transport.cancel(try sendRequest(requester, responder))
      let request = try sendRequest(requester, responder)
      try world.run("the next request is answered") { requester.ends[request] != nil }
    }
    #expect(responder.requests.count == 50)
  }

  @Test func `the requester is notified when the responder cancels`() throws {
    let world = try TestNetwork()
    let (requester, responder) = (try world.node(1), try world.node(2))
    try world.connect(requester, to: responder)
    responder.onRequest = { id, _ in responder.transport.cancel(id) }
    let request = try sendRequest(requester, responder)
    try world.run("the asker hears of it") { requester.ends[request] != nil }
    #expect(
      requester.ends[request] == .cancelledByPeer(ApplicationError.requestCancelled.rawValue))
  }

  @Test func `a request without a response times out`() throws {
    let world = try TestNetwork()
    let requester = try world.node(1) { $0.requestTimeout = 30_000_000 }
    let responder = try world.node(2)
    try world.connect(requester, to: responder)
    let request = try sendRequest(requester, responder)
    try world.run("it times out on both sides") {
      requester.ends[request] != nil && responder.cancelledRequests.count == 1
    }
    #expect(requester.ends[request] == .timedOut)
  }

  @Test func `a response over the size limit is aborted`() throws {
    let world = try TestNetwork()
    let requester = try world.node(1) { $0.responseBytesMax = 10_000 }
    let responder = try world.node(2)
    try world.connect(requester, to: responder)
    responder.onRequest = { id, _ in
      for number in 0..<11 {
        _ = responder.transport.respond(
          to: id, frame: numbered(number, bytes: 1_000), last: number == 10)
      }
    }
    let request = try sendRequest(requester, responder)
    try world.run("the response ends") { requester.ends[request] != nil }
    #expect(requester.ends[request] == .tooLarge)
    #expect(requester.responses[request]?.count == 10)
  }

  @Test func `a request ends with its connection`() throws {
    let world = try TestNetwork()
    let (requester, responder) = (try world.node(1), try world.node(2))
    try world.connect(requester, to: responder)
    let request = try sendRequest(requester, responder)
    try world.run("the request arrives") { responder.requests.count == 1 }
    responder.transport.disconnect(responder.requests[0].id.connection)
    try world.run("the asker hears of it") { requester.ends[request] != nil }
    #expect(requester.ends[request] == .disconnected)
  }

  @Test func `cancelled responses return their flow-control credit`() throws {
    let world = try TestNetwork()
    let requester = try world.node(1) { $0.connectionReceiveWindowBytes = 1 << 20 }
    let responder = try world.node(2)
    try world.connect(requester, to: responder)
    responder.onRequest = { id, _ in
      for number in 0..<10 {
        let frame = numbered(number, bytes: 100_000)
        _ = responder.transport.respond(to: id, frame: frame, last: number == 9)
      }
    }
    for _ in 0..<30 {
      let request = try sendRequest(requester, responder)
      try world.run("the answer begins") { requester.responses[request] != nil }
      requester.transport.cancel(request)
    }
    let back = try #require(responder.connection(to: requester))
    for number in 0..<30 {
      let frame = numbered(number, bytes: 100_000)
      try #require(responder.transport.send(frame: frame, on: .bundles, to: back) == .queued)
    }
    try world.run("three windows of bundles still pass") { requester.bundles.count == 30 }
  }
}
