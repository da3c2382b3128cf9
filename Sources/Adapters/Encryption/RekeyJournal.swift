internal import Platform
internal import Wire
internal import Glibc

/// The doublewrite buffer of a rotation: the range of a file that is being rewritten in place.
///
/// ```
/// offset 8 | byte count 8 | old ciphertext | new ciphertext
/// ```
///
/// The journal applies only to a torn unit (encrypted block), which mixes old and new bytes. So it
/// needs no file name and no checksum, and a stale or torn journal cannot replace newer data.
struct RekeyJournal {
  static let name = "rekey"
  private static let headerBytes = 16

  /// The rewritten range.
  let range: Range<Int>
  private let file: DiskFile

  /// Opens the journal; `nil` if there is none.
  init?(in keyring: Keyring) throws(IOError) {
    do {
      file = try DiskFile(reading: "\(keyring.directory.path)/\(RekeyJournal.name)")
    } catch  where error.code == ENOENT {
      return nil
    }
    let header = try file.read(at: 0, upTo: RekeyJournal.headerBytes)
    guard header.count == RekeyJournal.headerBytes else { return nil }
    let numbers = [header[..<8], header[8...]].map {
      $0.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    }
    guard numbers[0] < 1 << 56, numbers[1] < 1 << 24 else { return nil }
    range = Int(numbers[0])..<Int(numbers[0] + numbers[1])
  }

  /// Durably replaces the journal, whose last rewrite must be durable.
  static func write(old: [UInt8], new: [UInt8], at offset: Int, to file: DiskFile) throws(IOError) {
    precondition(old.count == new.count, "\(old.count) bytes become \(new.count)")
    var header = WireWriter()
    header.write(UInt64(offset))
    header.write(UInt64(old.count))
    try file.write(header.bytes + old + new, at: 0)
    try file.sync()
  }

  /// The new bytes of a unit that is partly rewritten; `nil` for any other.
  func completion(of unit: [UInt8], at offset: Int) throws(IOError) -> [UInt8]? {
    guard range.contains(offset) else { return nil }
    let count = min(unit.count, range.upperBound - offset)
    let journalOffset = RekeyJournal.headerBytes + offset - range.lowerBound
    let old = try file.read(at: journalOffset, upTo: count)
    let new = try file.read(at: journalOffset + range.count, upTo: count)
    guard old.count == unit.count, new.count == unit.count, unit != old, unit != new,
      unit.indices.allSatisfy({ unit[$0] == old[$0] || unit[$0] == new[$0] })
    else { return nil }
    return new
  }
}
