import Retrieval
import Testing

struct PorterStemmerTests {
  /// The example words from Porter's paper, with their stems after all steps.
  private static let published = """
    caresses caress, ponies poni, ties ti, caress caress, cats cat, feed feed, agreed agre, \
    plastered plaster, bled bled, motoring motor, sing sing, conflated conflat, troubled troubl, \
    sized size, hopping hop, tanned tan, falling fall, hissing hiss, fizzed fizz, failing fail, \
    filing file, happy happi, sky sky, relational relat, conditional condit, rational ration, \
    valenci valenc, hesitanci hesit, digitizer digit, conformabli conform, radicalli radic, \
    differentli differ, vileli vile, analogousli analog, vietnamization vietnam, \
    predication predic, operator oper, feudalism feudal, decisiveness decis, hopefulness hope, \
    callousness callous, formaliti formal, sensitiviti sensit, sensibiliti sensibl, \
    triplicate triplic, formative form, formalize formal, electriciti electr, electrical electr, \
    hopeful hope, goodness good, revival reviv, allowance allow, inference infer, airliner airlin, \
    gyroscopic gyroscop, adjustable adjust, defensible defens, irritant irrit, \
    replacement replac, adjustment adjust, dependent depend, adoption adopt, communism commun, \
    activate activ, angulariti angular, homologous homolog, effective effect, bowdlerize bowdler, \
    probate probat, rate rate, cease ceas, controll control, roll roll, generalizations gener, \
    oscillators oscil
    """

  @Test func `the published examples have the published stems`() {
    var stemmer = PorterStemmer()
    for example in Self.published.split(separator: ", ") {
      let words = example.split(separator: " ")
      stemmer.stem(words[0].utf8)
      #expect(stemmer.letters == Array(words[1].utf8), "\(words[0])")
    }
  }

  @Test(arguments: ["", "a", "is", "by", "yy", "yyy", "sss", "eee", "ing", "ion", "ed", "eed"])
  func `short words have a stem`(word: String) {
    var stemmer = PorterStemmer()
    stemmer.stem(word.utf8)
    #expect(stemmer.letters.isEmpty == word.isEmpty)
  }
}
