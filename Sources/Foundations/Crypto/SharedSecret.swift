internal import CSodium
package import Primitives

extension SigningKey {
  /// A secret that only this key and another one have: X25519 of both, converted from Ed25519.
  /// `nil` for a public key that no secret belongs to.
  package func secret(sharedWith other: Digest) -> Digest? {
    var (ours, theirs) = ([UInt8](repeating: 0, count: 32), [UInt8](repeating: 0, count: 32))
    var shared = [UInt8](repeating: 0, count: 32)
    guard unsafe crypto_sign_ed25519_sk_to_curve25519(&ours, seed.bytes + publicKey.bytes) == 0,
      unsafe crypto_sign_ed25519_pk_to_curve25519(&theirs, other.bytes) == 0,
      unsafe crypto_scalarmult(&shared, ours, theirs) == 0
    else { return nil }
    return Blake2b.hash(shared, .escrow)
  }
}

/// XChaCha20-Poly1305 under a key that encrypts one message only, and so needs no nonce.
package enum SingleUseCipher {
  /// Bytes by which a message grows.
  package static let extraByteCount = 16
  private static let nonce = [UInt8](repeating: 0, count: 24)

  /// Encrypts a message.
  package static func seal(_ message: [UInt8], by key: Digest) -> [UInt8] {
    Sodium.initialize()
    var sealed = [UInt8](repeating: 0, count: message.count + extraByteCount)
    let status = unsafe crypto_aead_xchacha20poly1305_ietf_encrypt(
      &sealed, nil, message, UInt64(message.count), nil, 0, nil, nonce, key.bytes)
    precondition(status == 0, "XChaCha20-Poly1305 refused its parameters")
    return sealed
  }

  /// The message that was encrypted with this key; `nil` for anything else.
  package static func open(_ sealed: [UInt8], by key: Digest) -> [UInt8]? {
    Sodium.initialize()
    guard sealed.count > extraByteCount else { return nil }
    var message = [UInt8](repeating: 0, count: sealed.count - extraByteCount)
    let status = unsafe crypto_aead_xchacha20poly1305_ietf_decrypt(
      &message, nil, nil, sealed, UInt64(sealed.count), nil, 0, nonce, key.bytes)
    return status == 0 ? message : nil
  }
}

/// Shamir's secret sharing (1979), byte by byte in GF(2^8): any `threshold` shares give the secret,
/// and fewer tell nothing about it. libsodium has none.
package enum SecretSharing {
  /// The share with an index from 0 to 254. The first of the coefficients is the secret, the others
  /// are as long and random; there are as many as the threshold says.
  package static func share(_ index: Int, of coefficients: [[UInt8]]) -> [UInt8] {
    coefficients.reversed().reduce(coefficients[0].map { _ in 0 }) { sum, coefficient in
      zip(sum, coefficient).map { product($0, UInt8(index + 1)) ^ $1 }
    }
  }

  /// The secret of shares with different indexes, by Lagrange's formula.
  package static func secret(of shares: [(index: Int, bytes: [UInt8])]) -> [UInt8] {
    shares.reduce(shares[0].bytes.map { _ in 0 }) { sum, share in
      let point = UInt8(share.index + 1)
      let factor = shares.filter { $0.index != share.index }.reduce(UInt8(1)) { factor, other in
        product(factor, product(UInt8(other.index + 1), inverse(UInt8(other.index + 1) ^ point)))
      }
      return zip(sum, share.bytes).map { $0 ^ product($1, factor) }
    }
  }

  /// Modulo x^8 + x^4 + x^3 + x + 1, without branches on the factors.
  private static func product(_ left: UInt8, _ right: UInt8) -> UInt8 {
    var (result, shifted): (UInt8, UInt8) = (0, left)
    for bit in 0..<UInt8(8) {
      result ^= shifted * (right >> bit & 1)
      shifted = shifted << 1 ^ 0x1b * (shifted >> 7)
    }
    return result
  }

  /// The power 254.
  private static func inverse(_ number: UInt8) -> UInt8 {
    var (result, square): (UInt8, UInt8) = (1, number)
    for _ in 0..<7 {
      square = product(square, square)
      result = product(result, square)
    }
    return result
  }
}
