/// The word lists of `Reply`. They are part of the protocol, see `AnswerFormat`.
enum ReplyWords {
  /// Fillers that distinguish otherwise equal sentences.
  static let significantFillers = WordSet(
    "he she his her him i me my we our you your they them their will can")
  static let articles = WordSet("a an the his her its their")
  static let indefinite = WordSet("a an")
  /// Words that add nothing to a sentence about the question.
  static let neutral = WordSet(
    """
    each every always both famous popular common official traditional traditionally often \
    specifically referring refers refer question looking thinking describing description type \
    kind called belongs comes find types kinds breed breeds species varieties field form sport \
    all famously
    """)
  static let abbreviations = WordSet("no ms prof capt gen lt col rev bros approx e.g i.e")
  /// Words that make another name of the one that follows.
  static let namePrefixes = WordSet(
    "new old north south east west northern southern eastern western upper lower central "
      + "great little saint san real"
  )
  static let labels = WordSet("a b c d e f g h")
  static let letters = WordSet("a b c d e f g h i j k l m n o p q r s t u v w x y z")
  /// Words that count as repeating the question's. They never make two answers equal.
  static let synonyms = WordTable(
    """
    film movie movies
    group band
    book novel
    song single
    show series programme sitcom
    largest biggest
    nearest closest
    write composed composer authored penned author writer
    present host hosts hosted
    play portrayed portrays
    country nation
    begin start starts started
    found founded established
    create developed develop
    make produced produce produces manufactured
    """)
  static let by = WordSet("by")
  /// Generic words that are part of an adjacent phrase: `primary key`.
  static let modifiers = WordSet(
    "city town country people total main primary character actor actress singer author one used")
  /// A sentence of only these and fillers says nothing, if it has one of `courtesyHeads`.
  static let courtesies = WordSet(
    "great good interesting excellent nice happy glad hope to for asking of here")
  static let courtesyHeads = WordSet("question help helps hello hi thanks thank course")
  /// Retraction markers, recognized near the start of a clause.
  static let corrections = WordSet(
    "wait actually correction sorry oops kidding joking mean meant rather scratch edit "
      + "update reality alternatively hmm reflection"
  )
  /// Words that reject what a sentence names. They back up the rules for unknown words in places
  /// where those are tolerated.
  static let denials = WordSet(
    """
    avoid avoided contraindicated unsafe dangerous harmful unsuitable inappropriate bad worse \
    worst rejected excluded ruled refuted disproved disproven debunked denied outdated obsolete \
    deprecated mistake mistaken incorrectly erroneously supposedly allegedly assume assumed \
    confused lie joke rarely seldom runner
    """)
  /// Words that may introduce the number in a sentence.
  static let quantityLeads = WordSet(
    """
    is are was were be has have had it that there equals equal to of in at for total totals make \
    makes made earn earns earned cost costs take takes took need needs needed pay pays paid \
    spend spends spent get gets got give gives gave contains holds weighs measures lasts lasted \
    count counted buy buys bought sell sells sold save saves saved receive receives received eat \
    eats ate use uses used run runs ran walks walked travels traveled travelled leaves left with \
    scored estimate guess say think him her them returns prints outputs yields becomes reached \
    reaches
    """)
  /// Words that make an adjacent number something other than the answer.
  static let adjacentQualifiers = WordSet(
    "error code status most sure confident certain step option")
  static let increases = WordSet("rose grew increased grows increases rises")
  static let signs = WordSet("negative minus")
  static let subordinators = WordSet("when whenever while")
  static let last = WordSet("last")
  static let up = WordSet("up")
  static let sums = WordSet("add adds added sum sums end ends ended")
  static let will = WordSet("will")
  static let past = WordSet("was were had did")
  static let used = WordSet("used")
  static let from = WordSet("from")
  static let to = WordSet("to")
  /// Words that give a number a sign, or make it a code.
  fileprivate static let numberQualifiers = WordSet(
    """
    fell fall falls fallen drop drops dropped decrease decreases decreased decline declines \
    declined down lower loss lost lose loses reduced reduction shrank deficit short smaller \
    shorter slower colder cheaper younger earlier ago off losses dip contraction overdrawn debt \
    owes multiple http failed unavailable timeout timed exceeded forbidden unauthorized gateway \
    retry again too
    """)
}

extension AnswerWord {
  /// Whether a number beside this word may not be the answer as it stands.
  var qualifiesNumber: Bool {
    isOne(of: ReplyWords.numberQualifiers) || isOne(of: ReplyWords.denials)
  }

  var isNegation: Bool { role == .negation || role == .no }
  /// Whether it is a name or a number.
  var isEntity: Bool { isName || role == .number }
  var isDatePart: Bool { flags.contains(.year) || role == .month }
  /// Whether repeating it shows that a sentence is about the question.
  var isTopical: Bool { isContent || role == .generic }
}
