internal import Database
package import Records

/// The result of an offline check of a swarm's directory.
package struct VerificationReport: Hashable, Sendable {
  /// The maximum number of findings listed; all are counted.
  package static let findingsMax = 1_000

  /// Lanes checked.
  package internal(set) var lanes = 0
  /// Bundles hashed and verified.
  package internal(set) var bundles: UInt64 = 0
  /// Operations hashed.
  package internal(set) var operations: UInt64 = 0
  /// Rows hashed.
  package internal(set) var rows: UInt64 = 0
  /// Proofs of equivocation verified.
  package internal(set) var proofs = 0
  /// Bytes of headers, signatures and bodies.
  package internal(set) var bytes: UInt64 = 0
  /// Time taken, in nanoseconds.
  package internal(set) var nanoseconds: UInt64 = 0
  /// At most `findingsMax` findings, ordered by location.
  package internal(set) var findings: [Finding] = []
  /// The total number of findings.
  package internal(set) var findingCount = 0
  /// The findings that are not corruption but checks that could not run, such as on a database
  /// locked by another process.
  package internal(set) var interruptionCount = 0

  package var isIntact: Bool { findingCount == 0 }

  /// One detected problem.
  package struct Finding: Hashable, Sendable, CustomStringConvertible {
    package let kind: Kind
    package let lane: LaneID?
    /// The number of the affected bundle, if any.
    package let number: UInt64?
    package let table: String?
    package let detail: String

    init(
      _ kind: Kind, lane: LaneID? = nil, number: UInt64? = nil, table: String? = nil,
      _ detail: String
    ) {
      self.kind = kind
      self.lane = lane
      self.number = number
      self.table = table
      self.detail = detail
    }

    package var description: String {
      var location: [String] = []
      if let lane { location.append("lane \(lane.digest)") }
      if let number { location.append("bundle \(number)") }
      if let table { location.append("table \(table)") }
      return "\(kind.rawValue): \((location + [detail]).joined(separator: ", "))"
    }
  }

  /// The kinds of findings.
  package enum Kind: String, Hashable, Sendable, CaseIterable {
    /// SQLite reports the file as corrupt.
    case file
    /// A lane's row disagrees with its bundles.
    case head
    /// A bundle is missing or unexpected.
    case gap
    /// A header is undecodable, has the wrong position or does not continue its predecessor.
    case header
    /// The operations do not match the header.
    case operations
    /// The signature is not the node's.
    case signature
    /// A stored subtree is missing, wrong or unexpected.
    case tile
    /// An equivocation proof is invalid.
    case proof
    /// The metadata fails its checksum.
    case meta
    /// The rows do not match their digest.
    case rows
    /// The applied frontier is ahead of the lanes.
    case applied
  }

  mutating func add(_ finding: Finding) {
    findingCount += 1
    if findings.count < VerificationReport.findingsMax { findings.append(finding) }
  }

  /// Adds an error as corruption or as an interruption.
  mutating func add(
    _ error: SQLiteError, lane: LaneID? = nil, number: UInt64? = nil, table: String? = nil,
    _ detail: String
  ) {
    add(.init(.file, lane: lane, number: number, table: table, "\(detail): \(error)"))
    if !error.isCorruptOrMismatched { interruptionCount += 1 }
  }

  /// Adds an error as a finding of `kind` if it indicates corruption.
  mutating func add(_ error: SQLiteError, _ kind: Kind, _ detail: String) {
    if error.isCorruptOrMismatched {
      add(.init(kind, "\(detail): \(error.message)"))
    } else {
      add(error, detail)
    }
  }

  mutating func add(_ other: VerificationReport) {
    bundles += other.bundles
    operations += other.operations
    bytes += other.bytes
    findingCount += other.findingCount
    interruptionCount += other.interruptionCount
    let capacity = VerificationReport.findingsMax - findings.count
    findings.append(contentsOf: other.findings.prefix(capacity))
  }
}
