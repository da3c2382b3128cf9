import Archives
import Configuration
import ControlCore
import Foundation
import Platform
import Primitives
import Records
import Testing
import Wire

/// A restore from the archives of several nodes takes the newest of everything.
struct ArchiveSelectionTests {
  /// One backup: its node, its minute, its blocks and its control state.
  struct Backup: Sendable {
    var node: UInt64 = 1
    let minute: UInt64
    var heights: ClosedRange<UInt64>? = 1...8
    var revision: UInt64 = 1
    var term: UInt64 = 1
    var standing = ControlPosition.Standing.confirmed
    /// Whether it continues the node's previous backup.
    var isIncremental = false
    /// Whether it is from release 0.9, whose headers have no origin.
    var isLegacy = false
  }

  enum Damage: CaseIterable {
    case header, records, trailer, truncation
  }

  private let folder: Folder
  private let chain: FixedChain

  init() throws {
    folder = try Folder()
    chain = try FixedChain()
  }

  @discardableResult
  private func write(_ backups: [Backup]) throws -> [ArchiveSummary] {
    var last: [UInt64: ArchiveSummary] = [:]
    return try backups.map { backup in
      var state = ControlState(protocolVersion: chain.genesis.controlProtocolVersion)
      for value in 1...backup.revision {
        _ = state.bootstrap(.put(key: try #require(ControlName("k")), value: [UInt8(value)]))
      }
      let previous = backup.isIncremental ? last[backup.node] : nil
      let origin = ArchiveOrigin(
        node: NodeID(key: Digest(words: backup.node, 0, 0, 0)), security: [],
        height: backup.heights?.upperBound ?? previous?.link.height ?? 0,
        control: ControlPosition(
          revision: backup.revision, term: backup.term, standing: backup.standing))
      let header = ArchiveHeader(
        genesis: chain.genesis, createdMilliseconds: time(backup.minute), previous: previous?.link,
        origin: backup.isLegacy ? nil : origin)
      let records =
        [.genesis(chain.genesis.json), .control(state.snapshotBytes)]
        + (backup.heights.map(chain.records) ?? [])
      let summary = try folder.write(records, header)
      last[backup.node] = summary
      return summary
    }
  }

  private func time(_ minute: UInt64) -> UInt64 {
    chain.header(seconds: minute * 60).createdMilliseconds
  }

  private func select(until minute: UInt64? = nil) throws -> ArchiveSet {
    var options = ArchiveSet.Options()
    options.untilMilliseconds = minute.map(time)
    return try ClusterArchives([folder.path], options).set(of: Genesis.swarmName)
  }

  @Test(arguments: [false, true])
  func `an origin records whether omissions are a failure`(mustBeComplete: Bool) throws {
    let origin = ArchiveOrigin(
      node: NodeID(key: .zero), security: [.tls], height: 1, control: ControlPosition(revision: 1),
      mustBeComplete: mustBeComplete)
    #expect(origin.encoded[32] == (mustBeComplete ? 0x81 : 0x01))
    #expect(try ArchiveOrigin(decoding: origin.encoded) == origin)
  }

  @Test func `the archives of two nodes have different names, and are found in their directories`()
    throws
  {
    // A name has only the first bytes of the node's ID.
    let archives = try write([Backup(node: 1, minute: 1), Backup(node: .max, minute: 1)])
    #expect(archives.allSatisfy { $0.fileName.contains("Z_") })
    #expect(Set(archives.map { $0.fileName.split(separator: "_").first }).count == 1)
    for (number, archive) in archives.enumerated() {
      let directory = folder.file("node-\(number)/backups")
      try Files.makeDirectory(directory)
      try Files.move(archive.path, to: "\(directory)/\(archive.fileName)")
    }
    #expect(try ClusterArchives([folder.path], .init()).catalog.archives.count == 2)
  }

  private func damage(_ archive: ArchiveSummary, _ damage: Damage) throws {
    var bytes = try Files.read(archive.path)
    switch damage {
    case .header: bytes[40] ^= 1
    case .records: bytes[bytes.count / 2] ^= 1
    case .trailer: bytes[bytes.count - 1] ^= 1
    case .truncation: bytes.removeLast(bytes.count / 2)
    }
    try Files.replace(archive.path, with: bytes)
  }

  @Test(
    arguments: [
      // A node that is cut off makes the last backup, with as many blocks or more.
      ([Backup(minute: 0, revision: 5), Backup(node: 2, minute: 9, standing: .committed)], 5),
      (
        [
          Backup(minute: 0, heights: 1...6, revision: 5),
          Backup(node: 2, minute: 9, standing: .committed),
        ], 5
      ),
      ([Backup(minute: 0, revision: 5, isLegacy: true), Backup(minute: 9, isLegacy: true)], 5),
      // A node has lost its disk, and is catching up.
      (
        [
          Backup(minute: 0, revision: 5),
          Backup(minute: 9, heights: nil, standing: .committed, isIncremental: true),
        ], 5
      ),
      // The other node's clock is ahead, or this node's was.
      ([Backup(minute: 0, revision: 5), Backup(node: 2, minute: 99)], 5),
      ([Backup(minute: 99), Backup(minute: 0, heights: nil, revision: 5, isIncremental: true)], 5),
      // A deposed leader's log ends with entries that were never committed.
      (
        [
          Backup(minute: 0, revision: 3, term: 2, standing: .logged),
          Backup(node: 2, minute: 1, revision: 9, standing: .logged),
        ], 3
      ),
      (
        [
          Backup(minute: 0, revision: 3),
          Backup(node: 2, minute: 1, revision: 9, standing: .logged),
        ], 9
      ),
      // The Raft log was reset.
      (
        [
          Backup(minute: 0, heights: 1...6, revision: 9),
          Backup(minute: 1, revision: 2, standing: .logged),
        ], 2
      ),
      (
        [
          Backup(minute: 0, heights: 1...6, revision: 9, isLegacy: true),
          Backup(minute: 1, heights: 7...8, revision: 2, isIncremental: true, isLegacy: true),
        ], 2
      ),
      ([Backup(minute: 0, revision: 9, term: 4), Backup(minute: 1, revision: 2)], 2),
      (
        [
          Backup(minute: 0, heights: 1...6, revision: 9, isLegacy: true),
          Backup(minute: 9, revision: 2),
        ],
        2
      ),
    ] as [([Backup], UInt64)])
  func `the newest control state wins, whichever backup was made last`(
    backups: [Backup], revision: UInt64
  ) throws {
    try write(backups)
    #expect(try select().control()?.revision == revision)
    #expect(try select().height == 8)
  }

  @Test(arguments: Damage.allCases)
  func `an intact chain replaces a damaged one that reaches no further`(kind: Damage) throws {
    let archives = try write([Backup(minute: 0), Backup(node: 2, minute: 1)])
    try damage(archives[1], kind)
    let set = try select()
    #expect(set.chain == [archives[0]] && set.damage.map(\.path) == [archives[1].path])
    #expect(try ArchiveVerifier.check(set, trust: chain.genesis).height == 8)
  }

  @Test(arguments: Damage.allCases)
  func `a damaged archive with more blocks is not skipped`(kind: Damage) throws {
    let archives = try write([Backup(minute: 1, heights: 1...6), Backup(node: 2, minute: 0)])
    try damage(archives[1], kind)
    let message = try #require(errorMessage { _ = try select() })
    #expect(message.hasPrefix(archives[1].path) && message.contains("reach height 6"))
  }

  @Test(arguments: [false, true])
  func `a damaged archive with the only newest keys is not skipped`(isLegacy: Bool) throws {
    let archives = try write([
      Backup(minute: 0, isLegacy: isLegacy),
      Backup(minute: 1, heights: nil, revision: 2, isIncremental: true, isLegacy: isLegacy),
    ])
    try damage(archives[1], .records)
    #expect(errorMessage { _ = try select().control() }?.hasPrefix(archives[1].path) == true)
  }

  @Test func `an empty file is left out only if its name shows that it is not needed`() throws {
    let archives = try write([
      Backup(minute: 0, heights: 1...3), Backup(minute: 1, heights: 1...6), Backup(minute: 2),
    ])
    try Files.replace(archives[0].path, with: [])
    #expect(try select().chain == [archives[2]])
    try Files.replace(archives[2].path, with: [])
    #expect(errorMessage { _ = try select() }?.hasPrefix(archives[2].path) == true)
    #expect(try select(until: 1).chain == [archives[1]])
  }

  @Test func `an intact copy replaces a corrupt one`() throws {
    let archive = try write([Backup(minute: 0)])[0]
    for name in ["a.soar", "z.soar"] {
      try Files.create(folder.file(name), try Files.read(archive.path))
    }
    try Files.remove(archive.path)
    try damage(try ArchiveSummary(path: folder.file("a.soar")), .records)
    #expect(try select().chain.map(\.fileName) == ["z.soar"])
  }

  // The second epoch begins with block 4.
  @Test(arguments: [3, 4, 6] as [UInt64])
  func `another node's chain bridges a corrupt archive`(height: UInt64) throws {
    let archives = try write([
      Backup(minute: 0, heights: 1...1), Backup(minute: 1, heights: 2...3, isIncremental: true),
      Backup(node: 2, minute: 2, heights: 1...height),
      Backup(minute: 3, heights: 4...8, isIncremental: true),
    ])
    try damage(archives[1], .records)
    let set = try select()
    #expect(set.chain == [archives[2], archives[3]])
    let report = try ArchiveVerifier.check(set, trust: chain.genesis)
    #expect(report.height == 8 && report.blocks == 8)
  }

  @Test func `a time selects the last backup by then, and nothing of later ones`() throws {
    let archives = try write([
      Backup(minute: 1, heights: 1...3),
      Backup(minute: 3, heights: 4...6, revision: 2, isIncremental: true),
      Backup(minute: 5, heights: 7...8, revision: 3, isIncremental: true),
      Backup(node: 2, minute: 6, revision: 4),
    ])
    try damage(archives[3], .truncation)
    for minute in [3, 4] as [UInt64] {
      let set = try select(until: minute)
      #expect(set.chain == Array(archives[..<2]) && set.laterArchives == [archives[2]])
      #expect(try set.control()?.revision == 2 && set.damage.isEmpty)
    }
    let message = try #require(errorMessage { _ = try select(until: 0) })
    #expect(message.hasPrefix(archives[0].path))
    #expect(message.hasSuffix(CalendarTime.text(milliseconds: time(1))))
  }
}
