import Archives
import Configuration
import Crypto
import Primitives
import Records
import SwarmRuntime
import Testing

/// What the next archive follows, and which archives go.
@Suite struct BackupPlanTests {
  private static let hour: UInt64 = 3_600_000
  private static let day: UInt64 = 24 * hour

  /// Archives that a node could have made.
  private struct Shelf {
    private let genesis: Genesis
    private(set) var marks: [ArchiveSummary] = []
    private var count: UInt64 = 0

    init() throws {
      let key = SigningKey(seed: Digest(words: 0, 0, 0, 1))
      let address = try #require(NetworkAddress("127.0.0.1:4001"))
      genesis = try Genesis(
        name: "test", createdMilliseconds: 0,
        voters: [Voter(node: NodeID(key: key.publicKey), transport: address, api: address)])
    }

    @discardableResult
    mutating func add(
      after previous: ArchiveSummary?, at now: UInt64, for recipients: [ArchiveRecipient] = []
    ) -> ArchiveSummary {
      count += 1
      let mark = ArchiveSummary(
        path: "/archives/\(count).soar",
        header: ArchiveHeader(
          genesis: genesis, createdMilliseconds: now, previous: previous?.link),
        link: ArchiveLink(digest: Digest(words: count, 0, 0, 0), height: 10 * count), bytes: 1,
        recipients: recipients)
      marks.append(mark)
      return mark
    }

    mutating func remove(_ obsolete: [ArchiveSummary]) {
      marks.removeAll { obsolete.contains($0) }
    }

    /// The heights that can be restored: an increment needs what it follows, to the last file.
    var restorable: [UInt64] {
      marks.filter { mark in
        var mark = mark
        while let previous = mark.header.previous {
          guard let found = marks.first(where: { $0.link == previous }) else { return false }
          mark = found
        }
        return true
      }.map(\.link.height)
    }
  }

  @Test func `keys are never encrypted to a recipient that only the command names`() {
    let (cluster, node, command) = (
      [ArchiveSecret.generate().recipient], [ArchiveSecret.generate().recipient],
      [ArchiveSecret.generate().recipient]
    )
    func expect(_ found: BackupRecipients, archive: [ArchiveRecipient], keys: [ArchiveRecipient]) {
      #expect(found.archive == archive.sorted() && found.keys == keys)
    }
    expect(.init(cluster: [], node: [], command: []), archive: [], keys: [])
    expect(.init(cluster: cluster, node: [], command: []), archive: cluster, keys: cluster)
    expect(.init(cluster: [], node: node, command: []), archive: node, keys: node)
    expect(.init(cluster: [], node: node, command: command), archive: command, keys: [])
    expect(.init(cluster: cluster, node: node, command: []), archive: cluster + node, keys: cluster)
    expect(
      .init(cluster: cluster, node: node, command: command), archive: cluster + command,
      keys: cluster)
  }

  private func plan(_ change: (inout BackupSettings) -> Void = { _ in }) -> BackupPlan {
    var settings = BackupSettings(directory: "/archives")
    change(&settings)
    return BackupPlan(settings)
  }

  @Test func `an increment follows the newest archive until a full one is due`() throws {
    let plan = plan()
    var shelf = try Shelf()
    let start = 100 * Self.day
    #expect(plan.isDue(after: shelf.marks, at: start))
    #expect(plan.previous(in: shelf.marks, at: start) == nil)
    let full = shelf.add(after: nil, at: start)
    #expect(!plan.isDue(after: shelf.marks, at: start + 299_999))
    #expect(plan.isDue(after: shelf.marks, at: start + 300_000))
    #expect(plan.previous(in: shelf.marks, at: start + 300_000) == full)
    let increment = shelf.add(after: full, at: start + 300_000)
    #expect(plan.previous(in: shelf.marks, at: start + Self.day - 1) == increment)
    #expect(plan.previous(in: shelf.marks, at: start + Self.day) == nil)
  }

  @Test func `a gap among increments is not built upon`() throws {
    var shelf = try Shelf()
    let full = shelf.add(after: nil, at: Self.day)
    let lost = shelf.add(after: full, at: Self.day + 1)
    shelf.add(after: lost, at: Self.day + 2)
    shelf.remove([lost])
    #expect(plan().previous(in: shelf.marks, at: Self.day + 3) == full)
  }

  @Test func `one secret opens all that an archive follows`() throws {
    let (first, second) = (ArchiveSecret.generate().recipient, ArchiveSecret.generate().recipient)
    var shelf = try Shelf()
    let full = shelf.add(after: nil, at: Self.day)
    func isOpen(to recipients: [ArchiveRecipient]) throws -> Bool {
      try #require(ArchiveChain.chains(of: shelf.marks).last).isOpen(to: recipients)
    }
    #expect(try isOpen(to: []) && isOpen(to: [first]))
    let increment = shelf.add(after: full, at: Self.day + 1, for: [first, second])
    #expect(try isOpen(to: [first]) && isOpen(to: [second, first]))
    #expect(try isOpen(to: []) == false)
    shelf.add(after: increment, at: Self.day + 2, for: [first])
    #expect(try isOpen(to: [first]))
    #expect(try [[second], [first, second]].allSatisfy { try isOpen(to: $0) == false })
  }

  @Test func `a clock that was ahead stops no archive`() throws {
    var shelf = try Shelf()
    shelf.add(after: nil, at: 900 * Self.day)
    #expect(plan().isDue(after: shelf.marks, at: Self.day))
    #expect(plan().obsolete(in: shelf.marks, at: Self.day).isEmpty)
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `what stays can be restored, and goes back as far as was promised`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed)
    let (days, weeks) = (1 + Int(random.next() % 9), Int(random.next() % 6))
    let plan = plan {
      $0.everySeconds = 3_600
      $0.keepDays = days
      $0.keepWeeks = weeks
    }
    var shelf = try Shelf()
    var now = 1_000 * Self.day
    let end = now + 90 * Self.day
    var fullDays: Set<UInt64> = []
    while now < end {
      // Mostly an hour or two, now and then some days without a node.
      now += random.next() % 50 == 0 ? random.next() % (4 * Self.day) : Self.hour
      now += random.next() % Self.hour
      guard plan.isDue(after: shelf.marks, at: now) else { continue }
      let made = shelf.add(after: plan.previous(in: shelf.marks, at: now), at: now)
      if made.isFull { fullDays.insert(now / Self.day) }
      let obsolete = plan.obsolete(in: shelf.marks, at: now)
      #expect(obsolete.allSatisfy { now - $0.createdMilliseconds >= Self.day })
      shelf.remove(obsolete)
      // Everything that stays is of use, what was made last among it.
      #expect(shelf.restorable == shelf.marks.map(\.link.height))
      #expect(shelf.marks.contains(made))
      #expect(shelf.marks.filter(\.isFull).count <= days + weeks + 2)
    }
    let kept = Set(shelf.marks.filter(\.isFull).map { $0.createdMilliseconds / Self.day })
    let today = now / Self.day
    for day in fullDays where today - day < UInt64(days) { #expect(kept.contains(day)) }
    for week in Set(fullDays.map { $0 / 7 }) where today / 7 - week < UInt64(weeks) {
      #expect(kept.contains { $0 / 7 == week })
    }
  }
}

/// When an operator hears that archives are late.
@Suite struct BackupProgressTests {
  private static let start: UInt64 = 1_000_000_000

  private func book() -> BackupProgress { BackupProgress(everySeconds: 300, at: Self.start) }

  @Test func `the first look is due at once, the next one after the interval`() {
    var book = book()
    #expect(book.isDue(at: Self.start))
    book.noteCovered(at: Self.start, waitedMilliseconds: 0)
    #expect(!book.isDue(at: Self.start + 299_999))
    #expect(book.isDue(at: Self.start + 300_000))
  }

  @Test func `a quiet cluster is never late`() {
    var book = book()
    for round in 1...1_000 as ClosedRange<UInt64> {
      let now = Self.start + 300_000 * round
      #expect(book.lateness(at: now) == nil)
      book.noteCovered(at: now, waitedMilliseconds: 0)
      #expect(book.ageMilliseconds(at: now) == 0)
    }
  }

  @Test func `finality that stands still shows, though looking finds nothing new`() {
    var book = book()
    var lateness: [String?] = []
    for round in 0...4 as ClosedRange<UInt64> {
      let now = Self.start + 300_000 * round
      book.noteCovered(at: now, waitedMilliseconds: 300_000 * round)
      lateness.append(book.lateness(at: now))
    }
    #expect(lateness.map { $0 != nil } == [false, false, false, true, true])
    #expect(lateness[4]?.contains("1200 s") == true)
  }

  @Test func `failures show after three intervals with their reason, and end with an archive`() {
    var book = book()
    book.noteCovered(at: Self.start, waitedMilliseconds: 0)
    for round in 1...3 as ClosedRange<UInt64> {
      #expect(book.lateness(at: Self.start + 300_000 * round - 1) == nil)
      book.note(failure: "no room", at: Self.start + 300_000 * round)
    }
    #expect(book.lateness(at: Self.start + 900_000)?.contains("no room") == true)
    book.noteCovered(at: Self.start + 900_000, waitedMilliseconds: 0)
    #expect(book.lateness(at: Self.start + 900_000) == nil)
  }

  @Test func `a node that was away gets its time to make the first archive`() {
    var book = book()
    book.noteFound(madeMilliseconds: Self.start - 86_400_000)
    #expect(book.ageMilliseconds(at: Self.start) == 86_400_000)
    #expect(book.lateness(at: Self.start + 899_999) == nil)
    #expect(book.lateness(at: Self.start + 900_000) != nil)
  }

  @Test func `a program that does not take archives shows at once`() {
    var book = book()
    book.copyFailure = "/bin/copy ended with status 1"
    #expect(book.lateness(at: Self.start)?.contains("status 1") == true)
    book.copyFailure = nil
    #expect(book.lateness(at: Self.start) == nil)
  }
}
