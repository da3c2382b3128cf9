/// Word lists by grammatical role. They are part of the protocol, see `AnswerFormat`.
///
/// An unlisted word counts as content, which keeps answers apart. Only an unlisted negation could
/// merge them, so non-English sentences must agree in all words that are not in the question.
enum WordRoles {
  /// The role of a word in lower case.
  static func role(of word: ArraySlice<UInt8>) -> AnswerWord.Role {
    roles[AnswerWord.hash(word)] ?? .plain
  }

  // Lookup only: no result depends on its order.
  private static let roles: [UInt32: AnswerWord.Role] = {
    var roles: [UInt32: AnswerWord.Role] = [:]
    for (role, words) in lists {
      for word in words.utf8.split(separator: 0x20) { roles[AnswerWord.hash(word)] = role }
    }
    return roles
  }()

  private static let lists: [(AnswerWord.Role, String)] = [
    (
      .filler,
      """
      the a an is are am was were be been being has have had do does did will would can it its \
      this that these those there they them their i we you my our your me answer probably likely \
      definitely certainly clearly obviously indeed actually really simply also mainly mostly \
      primarily typically usually generally commonly widely currently now exactly approximately \
      roughly about around think believe say sure okay ok well hmm officially originally he she \
      his her him what how why
      """
    ),
    (.foreignFiller, "der die das ist sind es le la les est c'est el los las lo é è это 是 的"),
    (
      .generic,
      """
      called known named titled located situated found held based made considered regarded \
      referred credited portrayed played performed sung written used use uses takes took place \
      happened occurred stands stand means correct name city town country person people word \
      term one total main primary character actor actress singer author answer's
      """
    ),
    (
      .month,
      "january february march april may june july august september october november december"
    ),
    (.yes, "yes yeah yep"), (.no, "no nope"),
    (
      .negation,
      """
      not never neither nor none nothing nobody nowhere without cannot except unlike wrong \
      incorrect false untrue unlikely impossible hardly doubt myth misconception mistakenly \
      wrongly falsely nicht kein keine nie niemals pas ne non jamais nunca não niet geen ikke \
      inte ei nem değil tidak bukan không не нет ні 不 没 非 未 無 无
      """
    ),
    (
      .contrast,
      "or either but however although though yet instead whereas versus vs otherwise oder ou"
    ),
    (
      .relation,
      """
      before after until till between above below over under near beyond behind outside opposite \
      beside less more least fewer than almost nearly if unless only former formerly previously \
      once next previous second third maybe perhaps possibly minus plus times half twice double \
      dozen squared cubed factorial = < > + - * / ^ × ÷ ≠ ≤ ≥
      """
    ),
    (.conjunction, "and & und et"),
    (.preposition, "in at on of to from by for with into as during through via per according"),
    (.aside, "which who whom whose where when while so including making"),
    (.cause, "because since due thanks"),
  ]

  /// Irregular verb forms, by stem.
  static let irregular = WordTable(
    """
    write wrote written
    sing sang sung
    win won
    fall fell fallen
    speak spoke spoken
    make made
    build built
    begin began begun
    come came
    become became
    take took taken
    give gave given
    lead led
    run ran
    hold held
    find found
    die died dies
    go went gone goes
    get got
    say said
    leave left
    """)

  /// Abbreviations, by expansion. Their period does not end a sentence.
  static let abbreviations = WordTable(
    """
    mount mt
    saint st
    doctor dr
    fort ft
    mr mr
    mrs mrs
    jr jr
    sr sr
    vs vs
    """)

  /// Words after a number that are part of it.
  static let numberParts = WordSet(
    """
    hundred thousand lakh million crore billion trillion k am pm bc ad bce ce thousands millions \
    billions dozens grand mil mio mn bn 百 千 万 萬 亿 億 halves thirds quarter quarters fourths fifth \
    fifths tenth tenths hundredths negative pi π e x
    """)
  /// Lowercase words that can occur within a name.
  static let particles = WordSet("of de da del di van von der la le bin al upon the")
  /// Suffixes that do not change a name if the question has them: `Amazon River`.
  static let landmarks = WordSet("river ocean sea desert mountains empire dynasty")
  /// Prepositions that differ in meaning before the same word.
  static let directions = WordSet("in on to from by")
  /// Words that begin an aside after punctuation: `Canberra, not Sydney`, `Paris, a city in
  /// France`.
  static let remarks = WordSet("a an the with not from although though and")
  /// Relations of time or place, which do not change the meaning of a preceding name.
  static let circumstances = WordSet("before after until till between above below over under near")
  /// Titles, which precede a person's name and are not part of it.
  static let titles = WordSet("sir dame doctor mr mrs king queen president general captain lord")
  /// Words that make an answer conditional.
  static let conditions = WordSet("if unless only except maybe perhaps possibly")
  static let copulas = WordSet("is are was were")
  static let than = WordSet("than")
  static let of = WordSet("of")
}
