import Platform
import Testing

struct WorkerTests {
  @Test func `jobs keep their order across single and batched dequeues`() {
    let worker = Worker<Int>()
    for job in 1...4 { #expect(worker.submit(job) == .accepted) }
    #expect(worker.next() == 1)
    for job in 5...6 { #expect(worker.submit(job) == .accepted) }
    #expect(worker.nextBatch(limit: 2) == [2, 3])
    #expect(worker.nextBatch() == [4, 5, 6])
    #expect(worker.nextBatch(timeoutNanoseconds: 0) == [])
  }

  @Test func `a worker is idle only once its thread has polled an empty queue`() {
    let worker = Worker<Int>()
    for job in 1...2 {
      #expect(worker.submit(job) == .accepted && !worker.isIdle)
      #expect(worker.next() == job && !worker.isIdle)
      #expect(worker.nextBatch(timeoutNanoseconds: 0) == [] && worker.isIdle)
    }
  }

  @Test func `a full queue accepts only essential jobs`() {
    let worker = Worker<Int>(jobsMax: 1)
    #expect(worker.submit(1) == .accepted)
    #expect(worker.submit(2) == .busy)
    #expect(worker.submit(3, isEssential: true) == .accepted)
    #expect(worker.nextBatch() == [1, 3])
  }

  @Test func `weight counts until a job is dequeued`() {
    let worker = Worker<Int>(weightMax: 10) { $0 }
    #expect(worker.submit(9) == .accepted)
    #expect(worker.submit(50) == .accepted)
    #expect(worker.submit(1) == .busy)
    #expect(worker.next() == 9)
    #expect(worker.pendingWeight == 50 && worker.pendingCount == 1)
    #expect(worker.nextBatch() == [50])
    #expect(worker.pendingWeight == 0)
  }

  @Test func `finishing serves every accepted job once`() {
    let (worker, served) = (Worker<Int>(), Monitor<[Int]>([]))
    for _ in 0..<3 {
      worker.start { while let job = $0.next() { served.update { $0.append(job) } } }
    }
    for job in 0..<500 { #expect(worker.submit(job) == .accepted) }
    worker.finish()
    #expect(served.read { $0.sorted() } == Array(0..<500))
    #expect(worker.submit(0, isEssential: true) == .stopped)
  }

  @Test func `cancelling returns the queued jobs`() {
    let worker = Worker<Int>()
    for job in 1...3 { #expect(worker.submit(job) == .accepted) }
    var abandoned: [Int] = []
    worker.cancel { abandoned.append($0) }
    #expect(abandoned == [1, 2, 3])
    #expect(worker.isClosed && worker.next() == nil && worker.nextBatch() == nil)
  }
}
