internal import Platform

/// The former name of `SystemError`.
package enum SystemText {  // SHIM
  /// The text of an error number.
  package static func describe(_ code: Int32) -> String { SystemError.text(code) }
}
