import ControlCore
import Primitives
import Wire

/// A generator of operations that knows only the decoder, so it also makes kinds that are added
/// later.
struct OperationSampler {
  private static let swarmPrefix = Array(ControlOperation.swarm(1, .update([])).encoded.prefix(2))
  private static let memberPrefix = [ControlOperation.member(.declareLost(node(1))).encoded[0]]

  /// The first bytes of every kind of command.
  static let kinds: [[UInt8]] = [[], swarmPrefix, memberPrefix].flatMap { prefix in
    (0...UInt8.max).map { prefix + [$0] }.filter { bytes in
      let isFamily = bytes == [swarmPrefix[0]] || bytes == memberPrefix
      do throws(WireError) { _ = try ControlOperation(decoding: bytes) } catch {
        return !isFamily && error != .unknownTag(bytes[bytes.count - 1])
      }
      return true
    }
  }

  private var random: Xoshiro256

  init(seed: UInt64) { random = Xoshiro256(seed: seed, purpose: "operations") }

  /// Returns the entries of `kinds` for an operation and for those that it wraps.
  static func kinds(of operation: ControlOperation) -> [[UInt8]] {
    switch operation {
    case .swarm(_, let command): [Array(ControlOperation.swarm(1, command).encoded.prefix(3))]
    case .member: [Array(operation.encoded.prefix(2))]
    case .inSwarm(_, let inner), .asAgent(_, let inner): [[operation.encoded[0]]] + kinds(of: inner)
    default: [[operation.encoded[0]]]
    }
  }

  /// Returns operations with random fields; those about a swarm are about `swarm`.
  mutating func samples(startingWith prefix: [UInt8], swarm: SwarmNumber) -> [ControlOperation] {
    (0..<4).compactMap { _ in
      let operation = sample(startingWith: prefix)
      if case .swarm(_, let command)? = operation { return .swarm(swarm, command) }
      return operation
    }
  }

  /// Returns the operations that result from changing one byte.
  mutating func mutations(of operation: ControlOperation) -> [ControlOperation] {
    (0..<4).compactMap { _ in
      var bytes = operation.encoded
      bytes[random.next(below: bytes.count)] = byte()
      // Most changes leave no valid operation.
      return try? ControlOperation(decoding: bytes)
    }
  }

  /// Appends bytes while the decoder wants more, and replaces those that it rejects.
  private mutating func sample(startingWith prefix: [UInt8]) -> ControlOperation? {
    var bytes = prefix
    for _ in 0..<400 {
      do throws(WireError) { return try ControlOperation(decoding: bytes) } catch {
        if error != .truncated, bytes.count > prefix.count { bytes.removeLast() }
        bytes.append(byte())
      }
    }
    return nil
  }

  private mutating func byte() -> UInt8 {
    UInt8(random.next(below: random.chance(Ratio(2, in: 3)) ? 4 : 128))
  }
}
