/// Answers that decline to answer: `I don't know`, `Sorry, I cannot answer that.`
///
/// Words that can also be an answer, such as `unknown`, `none` and `abstain`, are not abstentions.
enum Abstention {
  /// The canonical form of every abstention.
  static let canonical = Array("i don't know".utf8)

  /// Whether a text declines to answer and makes no guess.
  static func isExpressed(by text: String) -> Bool {
    let plain = PlainText.folded(BareText.bytes(of: PlainText.bytes(of: text)))
    let words = plain.split { $0 <= UInt8(ascii: ";") && " ,.;:!".utf8.contains($0) }.drop {
      apologies[$0] != nil
    }
    guard let first = words.first else { return false }
    if fullPhrases[Array(words.prefix(8).joined(separator: [0x20]))] != nil { return true }
    guard first.elementsEqual("i".utf8) || first.elementsEqual("i'm".utf8) else { return false }
    // `I'm sorry, but I don't know.`
    let predicate = words.drop { apologies[$0] != nil || subjects[$0] != nil }
    guard
      let count = (1...6).first(where: {
        openings[Array(predicate.prefix($0).joined(separator: [0x20]))] != nil
      })
    else { return false }
    let rest = predicate.dropFirst(count)
    return rest.first.map { continuations[$0] != nil } ?? true
      && !rest.contains { guesses[$0] != nil }
  }

  private static let apologies = WordTable("x sorry unfortunately honestly but well hmm")
  private static let subjects = WordTable("x i i'm am afraid really")
  /// The phrases that follow `I` or `I am`.
  private static let openings = WordTable(
    """
    x don't_know do_not_know dont_know not_sure unsure not_certain have_no_idea abstain \
    cannot_answer can't_answer cannot_say can't_say cannot_tell can't_tell cannot_determine \
    can't_determine unable_to_answer unable_to_determine not_able_to_answer \
    don't_have_enough_information do_not_have_enough_information don't_have_that_information \
    do_not_have_that_information don't_remember do_not_remember
    """)
  /// Words that continue an abstention. Any other word may be a guess: `I'm not sure. Paris`.
  private static let continuations = WordTable(
    "x the that this it who what which when where why how whether if about to from without sorry")
  private static let guesses = WordTable(
    "x but however though although maybe perhaps probably possibly likely guess think believe")
  private static let fullPhrases = WordTable(
    """
    x idk dunno no_idea not_sure don't_know do_not_know no_clue no_answer not_enough_information \
    ich_weiß_es_nicht ich_weiss_es_nicht ich_weiss_nicht weiss_ich_nicht keine_ahnung \
    je_ne_sais_pas aucune_idée no_lo_sé no_sé no_lo_se não_sei eu_não_sei non_lo_so \
    ik_weet_het_niet nie_wiem не_знаю я_не_знаю bilmiyorum tidak_tahu saya_tidak_tahu 不知道 \
    我不知道 わかりません 分かりません 모르겠습니다 모릅니다 لا_أعرف मुझे_नहीं_पता
    """)
}
