/// Shell quoting for command lines suggested to users.
package enum ShellText {
  /// Quotes a word for the shell, if necessary.
  package static func quoted(_ word: String) -> String {
    let isPlain = word.unicodeScalars.allSatisfy { scalar in
      switch scalar {
      case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".", "/", ":", ",", "+", "@", "%", "=": true
      default: scalar.value > 0x7f && scalar.properties.isAlphabetic
      }
    }
    if isPlain && !word.isEmpty { return word }
    return "'\(word.replacing("'", with: #"'\''"#))'"
  }
}
