internal import CCertificates

/// The validity period of an X.509 certificate (RFC 5280, section 4.1.2.5).
package struct CertificateValidity: Sendable {
  /// The first valid moment, in milliseconds since 1970.
  package let begin: UInt64
  /// The last valid moment, in milliseconds since 1970.
  package let end: UInt64

  /// The time before the end at which operators are warned.
  package static let warningMilliseconds: UInt64 = 14 * 86_400_000

  /// Reads the first certificate of a PEM file; `nil` when it has no readable one.
  package init?(pem: [UInt8]) {
    var (begin, end): (Int64, Int64) = (0, 0)
    let text = String(decoding: pem, as: UTF8.self)
    guard ccertificates_validity(text, &begin, &end) >= 0 else { return nil }
    // X.509 years have four digits, so the products cannot overflow.
    self.begin = UInt64(clamping: begin) * 1_000
    self.end = UInt64(clamping: end) * 1_000
  }
}
