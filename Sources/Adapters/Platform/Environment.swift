internal import Glibc

/// The process's environment.
package enum Environment {
  /// The value of a variable that is set and not empty.
  package static func value(_ name: String) -> String? {
    guard let pointer = getenv(name) else { return nil }
    let text = String(cString: pointer)
    return text.isEmpty ? nil : text
  }
}
