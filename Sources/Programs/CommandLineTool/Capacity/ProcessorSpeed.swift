internal import Crypto
internal import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit

/// How fast one processor of this host does what nodes do most, by processor time, and how much of
/// that time others take.
struct ProcessorSpeed: Sendable {
  private static let nanoseconds: UInt64 = 150_000_000

  /// Signatures that are checked in a second.
  let checksPerSecond: Int
  /// Bytes that are hashed in a second.
  let hashBytesPerSecond: Int
  let processors: Int
  /// How many times as long as its processor time something takes: 1 on a host that has nothing
  /// else to do.
  let stretch: Double

  init() {
    let (start, startOfWork) = (SystemClock.nanoseconds, ProcessorSpeed.now)
    let key = SigningKey(seed: Entropy.digest())
    let digest = Entropy.digest()
    let signature = key.sign(digest, as: .bundle)
    checksPerSecond = ProcessorSpeed.rate {
      precondition(
        SigningKey.isValid(signature, of: digest, as: .bundle, by: key.publicKey),
        "this CPU failed to verify a signature that it had just created")
    }
    let bytes = [UInt8](repeating: 3, count: 65_536)
    var last = digest
    let hashes = ProcessorSpeed.rate { last = Blake2b.hash(bytes, .storedValues) }
    precondition(last != digest, "two texts have one hash")
    hashBytesPerSecond = hashes * bytes.count
    let work = Double(max(1, ProcessorSpeed.now - startOfWork))
    stretch = max(1, Double(SystemClock.nanoseconds - start) / work)
    processors = max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
  }

  var json: JSONValue {
    [
      "processors": .number(processors), "signatureChecksPerSecond": .number(checksPerSecond),
      "hashBytesPerSecond": .number(hashBytesPerSecond),
      "stretch": FigureValue.decimal(stretch, 1).json,
    ]
  }

  /// How often something can be done in a second.
  private static func rate(_ body: () -> Void) -> Int {
    let start = now
    var count = 0
    while now - start < nanoseconds {
      for _ in 0..<16 { body() }
      count += 16
    }
    return Int(UInt64(count) * 1_000_000_000 / max(1, now - start))
  }

  private static var now: UInt64 { SystemClock.threadCPUNanoseconds }
}
