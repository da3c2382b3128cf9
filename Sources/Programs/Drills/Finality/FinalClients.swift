internal import JSONText
internal import Platform
internal import ProgramKit

/// Clients that ask questions with `final`, each its next one when the last is final.
struct FinalClients {
  /// How long a node is given for one try: short, since no try succeeds while too many are gone.
  private static let tryMilliseconds = 500

  private let books: Monitor<FinalityDrillBooks>
  private var threads: [WorkerThread] = []

  /// Registers an agent for each client and begins; each goes from node to node, or stays at the
  /// one that its number leads to.
  init(
    _ count: Int, _ endpoints: [String], _ books: Monitor<FinalityDrillBooks>,
    areSettled: Bool = false
  ) throws {
    self.books = books
    for number in 0..<count {
      let token = try DrillCast.register(number, endpoints, level: "final").token
      let nodes = areSettled ? [endpoints[number % endpoints.count]] : endpoints
      threads.append(
        WorkerThread {
          let client = DrillClient(
            endpoints: nodes, first: number, token: token,
            tryMilliseconds: FinalClients.tryMilliseconds
          ) { books.value.isOver }
          var question = number
          while !books.value.isOver {
            FinalClients.ask(question, of: number, client, books)
            question += count
          }
        })
    }
  }

  /// Has all of them end.
  func end() {
    books.update { $0.isOver = true }
    for thread in threads { thread.join() }
  }

  private static func ask(
    _ question: Int, of number: Int, _ client: DrillClient, _ books: Monitor<FinalityDrillBooks>
  ) {
    // Of the first request: a later one may only learn of what was final before it was sent.
    let sent = MonotonicClock.milliseconds
    let outcome = client.post("/v1/questions", DrillCast.question(question), level: "final")
    let now = MonotonicClock.milliseconds
    let trouble = client.takeTrouble()
    books.update { books in
      books.retried += trouble.retried
      books.unknown += trouble.unknown
      switch outcome {
      case .confirmed(let body):
        guard let id = body["id"]?.string else { return books.note("a question without an id") }
        books.confirm(
          .init(id: id, client: number, sentMilliseconds: sent, atMilliseconds: now))
      // Whoever is told to end gives up what it was about to ask.
      case .undecided: books.undecided += books.isOver ? 0 : 1
      case .surprise(let text): books.note(text)
      }
    }
  }
}
