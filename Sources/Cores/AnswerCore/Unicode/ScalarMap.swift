internal import Primitives

/// A map from Unicode scalars to short lists of numbers, decoded once from a string.
///
/// The string holds varints: five bits per character, offset from `0`, least significant first,
/// with 32 as the continuation bit. Each run of scalars is encoded as:
/// - the distance from the previous scalar;
/// - 8 × list length + 2 × kind, plus 1 if the run has more than one scalar;
/// - for such a run, 8 × (run length - 2), plus 4 if its stride is 2, plus the step between the
///   last numbers of consecutive lists;
/// - each number of its first list, as the zigzag delta from the same column of the previous run.
struct ScalarMap {
  /// The first entry of each page of 256 scalars, followed by the entry count.
  private var pages: [UInt16] = []
  private var scalars: [UInt32] = []
  private var kinds: [UInt8] = []
  /// The start offset of each list, followed by the end of the last.
  private var starts: [UInt16] = [0]
  private var numbers: [UInt32] = []

  init(_ text: String) {
    var decoder = VarintDecoder(text)
    var last: UInt32 = 0
    var previous: [Int64] = []
    while let distance = decoder.next(), let head = decoder.next() {
      let length = Int(head >> 3)
      var run: (count: UInt32, stride: UInt32, step: UInt32) = (1, 1, 0)
      if head & 1 == 1, let shape = decoder.next() {
        run = (shape >> 3 + 2, shape >> 2 & 1 + 1, shape & 3)
      }
      while previous.count < length { previous.append(0) }
      for column in 0..<length { previous[column] += decoder.nextDelta() }
      let first = last + distance
      for index in 0..<run.count {
        last = first + index * run.stride
        add(last, UInt8(head >> 1 & 3), previous.prefix(length), plus: index * run.step)
      }
    }
    while pages.count <= 0x1100 { pages.append(UInt16(scalars.count)) }
  }

  private mutating func add(
    _ scalar: UInt32, _ kind: UInt8, _ list: ArraySlice<Int64>, plus step: UInt32
  ) {
    while pages.count <= Int(scalar >> 8) { pages.append(UInt16(scalars.count)) }
    scalars.append(scalar)
    kinds.append(kind)
    for number in list { numbers.append(UInt32(number)) }
    numbers[numbers.count - 1] += step
    starts.append(UInt16(numbers.count))
  }

  var count: Int { scalars.count }

  /// The index of a scalar's list, if it has one. O(log 256).
  func index(of scalar: UInt32) -> Int? {
    let page = Int(scalar >> 8)
    return (Int(pages[page])..<Int(pages[page + 1])).binarySearch(for: scalar) { scalars[$0] }
  }

  func list(at index: Int) -> ArraySlice<UInt32> {
    numbers[Int(starts[index])..<Int(starts[index + 1])]
  }

  func scalar(at index: Int) -> UInt32 { scalars[index] }

  func kind(at index: Int) -> UInt8 { kinds[index] }

  /// The only number of a scalar's list, if it has one.
  subscript(scalar: UInt32) -> UInt32? {
    index(of: scalar).map { numbers[Int(starts[$0])] }
  }
}

/// A decoder for the varints of a `ScalarMap`; it skips line breaks.
private struct VarintDecoder {
  private var characters: String.UTF8View.Iterator

  init(_ text: String) {
    characters = text.utf8.makeIterator()
  }

  mutating func next() -> UInt32? {
    var number: UInt32 = 0
    var shift: UInt32 = 0
    while let character = characters.next() {
      guard character >= UInt8(ascii: "0") else { continue }
      let part = UInt32(character - UInt8(ascii: "0"))
      number |= (part & 31) << shift
      if part < 32 { return number }
      shift += 5
    }
    return nil
  }

  mutating func nextDelta() -> Int64 {
    let zigzag = Int64(next() ?? 0)
    return zigzag & 1 == 0 ? zigzag / 2 : -(zigzag + 1) / 2
  }
}
