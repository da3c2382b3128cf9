import Glibc
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// A thread-safe collector of values from callbacks.
final class Collector<Value: Sendable>: Sendable {
  private let values = Monitor<[Value]>([])

  func add(_ value: Value) { values.update { $0.append(value) } }

  /// Waits for at least `count` values and returns them.
  func wait(for count: Int) -> [Value] {
    values.wait { $0.count >= count ? $0 : nil }
  }

  var all: [Value] { values.read { $0 } }
}

/// A recorder of storage's corruption reports.
final class CorruptionRecorder: Sendable {
  private let reports = Collector<StorageCorruption>()

  func add(_ corruption: StorageCorruption) { reports.add(corruption) }

  var all: [StorageCorruption] { reports.all }

  /// Runs a scrub and waits for its outcome.
  func scrub(_ storage: SwarmStorage) -> ScrubOutcome {
    let outcomes = Collector<ScrubOutcome>()
    storage.scrub { outcomes.add($0) }
    return outcomes.wait(for: 1)[0]
  }
}

extension TestFiles {
  /// Changes one byte of a file in place.
  static func flip(_ path: String, at offset: Int, by mask: UInt8 = 0xff) throws {
    let descriptor = open(path, O_RDWR)
    try #require(descriptor >= 0)
    defer { close(descriptor) }
    var byte: UInt8 = 0
    try #require(pread(descriptor, &byte, 1, offset) == 1)
    byte ^= mask
    try #require(pwrite(descriptor, &byte, 1, offset) == 1)
  }
}

extension [UInt8] {
  /// Returns every offset of `needle`, in ascending order.
  func offsets(of needle: [UInt8]) -> [Int] {
    guard count >= needle.count else { return [] }
    return (0...(count - needle.count)).filter { offset in
      self[offset..<(offset + needle.count)].elementsEqual(needle)
    }
  }
}
