/// A language that the demo asks about, which has both translations and detector support.
package struct Language: Hashable, Sendable {
  /// The language code, which is the expected answer.
  package let code: String
  /// The locale name of its translations and dictionary.
  package let locale: String
  /// The Debian package of its Aspell dictionary, if any.
  package let dictionaryPackage: String?

  private init(_ code: String, locale: String? = nil, dictionaryPackage: String?) {
    self.code = code
    self.locale = locale ?? code
    self.dictionaryPackage = dictionaryPackage
  }

  /// The original language of the messages.
  package static let english = Language("en", dictionaryPackage: "aspell-en")

  /// All languages, sorted by code. The codes are the choices of every question.
  package static let all: [Language] =
    (["ca", "cs", "da", "de", "es", "fr", "hr", "it", "nl", "pl", "ro", "sv"].map {
      Language($0, dictionaryPackage: "aspell-\($0)")
    } + ["id", "tr", "vi"].map { Language($0, dictionaryPackage: nil) } + [
      english, Language("no", locale: "nb", dictionaryPackage: "aspell-no"),
      Language("pt", locale: "pt_BR", dictionaryPackage: "aspell-pt-br"),
    ]).sorted { $0.code < $1.code }
}
