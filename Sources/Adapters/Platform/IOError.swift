internal import Glibc

/// A failed file operation.
package struct IOError: Error, Hashable, Sendable {
  /// The error number.
  package let code: Int32
  /// The operation and its file, such as "sync log-7".
  package let operation: String

  package init(code: Int32, operation: String) {
    self.code = code
    self.operation = operation
  }

  /// Describes `verb` applied to `file`.
  package init(_ verb: String, _ file: String, code: Int32) {
    self.init(code: code, operation: "\(verb) \(file)")
  }

  /// Whether the disk or a quota is full.
  package var isDiskFull: Bool { code == ENOSPC || code == EDQUOT }
}

extension IOError: CustomStringConvertible {
  package var description: String { "could not \(operation): \(SystemError.text(code))" }
}

/// The operating system's error numbers.
package enum SystemError {
  /// Returns the `strerror` message, such as "No space left on device".
  package static func text(_ code: Int32) -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    guard unsafe strerror_r(code, &buffer, buffer.count) == 0 else { return "error \(code)" }
    return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }
}
