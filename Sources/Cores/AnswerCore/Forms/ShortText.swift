/// The canonical forms of text answers.
enum ShortText {
  /// Canonicalizes a short answer: strips it as a phrase with `BareText`, and lowercases it.
  ///
  /// - Dates and amounts get one spelling: `May 8th, 1945` equals `8 May 1945`, and `42 %`, `42%`
  ///   and `42 percent` are equal; see `ShortAmount`.
  /// - `YES` is `yes`. A few symbols keep their case, because both variants could answer the same
  ///   question: see `symbols`.
  /// - `(B)` and `B)` are `B`.
  static func bytes(of text: String) -> [UInt8] {
    let bare = bare(text)
    let exact = withoutHedge(bare)
    // An ambiguous date is compared by its spelling.
    if let day = try? CalendarDay.bytes(in: exact) { return day }
    return amount(exact) ?? symbols[bare] ?? PlainText.folded(withoutBrackets(bare))
  }

  /// Canonicalizes a short answer for lenient forms, in which `[1, 2]` also equals `[1,2]`.
  static func lenient(_ text: String) -> [UInt8] {
    let canonical = bytes(of: text)
    guard let first = canonical.first, "[{".utf8.contains(first), canonical.last == first + 2
    else { return canonical }
    let isSeparator = { (byte: UInt8) in "[]{},:".utf8.contains(byte) }
    return canonical.indices.filter { index in
      canonical[index] != 0x20
        || !isSeparator(canonical[index - 1]) && !isSeparator(canonical[index + 1])
    }.map { canonical[$0] }
  }

  /// Whether a short answer is an ambiguous number or date.
  static func isAmbiguous(_ text: String) -> Bool {
    let exact = withoutHedge(bare(text))
    do {
      if try CalendarDay.bytes(in: exact) != nil { return false }
    } catch { return true }
    return WrittenAmount(exact)?.reading == .ambiguous && amount(exact) != nil
  }

  // MARK: Words

  /// Symbols that keep their case, which alone distinguishes cobalt from carbon monoxide,
  /// milliwatts from megawatts, megabits from megabytes, and a sum from a standard deviation. `No`
  /// is omitted: it is more often a word than nobelium.
  static let symbols = WordTable(
    """
    Co Co
    Cs Cs
    Hf Hf
    Cn Cn
    mW mW
    mV mV
    mA mA
    mJ mJ
    mΩ mΩ
    mPa mPa
    mHz mHz
    mWh mWh
    meV meV
    kB kB KB
    Kb Kb
    Mb Mb
    Gb Gb
    Tb Tb
    MBps MBps
    GBps GBps
    π pi Pi PI
    Γ Γ
    Δ Δ
    Θ Θ
    Λ Λ
    Ξ Ξ
    Π Π
    Σ Σ
    Φ Φ
    Ψ Ψ
    Ω Ω
    """)

  private static func bare(_ text: String) -> ArraySlice<UInt8> {
    BareText.bytes(of: PlainText.bytes(of: text), isPhrase: true)
  }

  /// Strips the parentheses from a label: `(b)`, `B)`.
  private static func withoutBrackets(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let label = text.first == 0x28 ? text.dropFirst() : text
    guard label.count == 2, label.last == 0x29, let letter = label.first, letter < 0x80,
      ASCII.isLetter(letter)
    else { return text }
    return label.dropLast()
  }

  // MARK: Amounts

  private static func amount(_ text: ArraySlice<UInt8>) -> [UInt8]? {
    WrittenAmount(text).flatMap { ShortAmount.bytes(of: $0) }
  }

  private static func withoutHedge(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let rest = WrittenAmount.withoutHedge(text)
    return rest.count < text.count ? BareText.bytes(of: rest, isPhrase: true) : text
  }
}
