internal import Primitives

/// A map from Unicode scalars to short lists of numbers, unpacked once from text.
///
/// The text is a list of numbers, five bits a character from `0` on, the lowest first; 32 is added
/// while more follow. A run of scalars has: the distance from the last scalar before · eight times
/// the length of its lists, twice its kind, and 1 if it is longer than one · then its length less
/// two times eight, 4 if it names every other scalar, and the step from one list's last number to
/// the next one's · each number of its first list as zigzag of the difference from the number in
/// the same place of the run before.
struct ScalarMap {
  /// The first entry of each page of 256 scalars, and how many there are at the end.
  private var pages: [UInt16] = []
  private var scalars: [UInt32] = []
  private var kinds: [UInt8] = []
  /// Where each list starts, and where the last one ends.
  private var starts: [UInt16] = [0]
  private var numbers: [UInt32] = []

  init(_ text: String) {
    var packed = PackedNumbers(text)
    var last: UInt32 = 0
    var before: [Int64] = []
    while let distance = packed.next(), let head = packed.next() {
      let length = Int(head >> 3)
      var run: (count: UInt32, stride: UInt32, step: UInt32) = (1, 1, 0)
      if head & 1 == 1, let shape = packed.next() {
        run = (shape >> 3 + 2, shape >> 2 & 1 + 1, shape & 3)
      }
      while before.count < length { before.append(0) }
      for place in 0..<length { before[place] += packed.difference() }
      let first = last + distance
      for index in 0..<run.count {
        last = first + index * run.stride
        add(last, UInt8(head >> 1 & 3), before.prefix(length), plus: index * run.step)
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

  /// How many scalars have a list.
  var count: Int { scalars.count }

  /// The place of a scalar's list, if it has one. O(log 256).
  func place(of scalar: UInt32) -> Int? {
    let page = Int(scalar >> 8)
    return (Int(pages[page])..<Int(pages[page + 1])).binarySearch(for: scalar) { scalars[$0] }
  }

  /// The list at a place.
  func list(at place: Int) -> ArraySlice<UInt32> {
    numbers[Int(starts[place])..<Int(starts[place + 1])]
  }

  /// The scalar whose list is at a place.
  func scalar(at place: Int) -> UInt32 { scalars[place] }

  /// The kind of the list at a place.
  func kind(at place: Int) -> UInt8 { kinds[place] }

  /// The only number of a scalar's list, if it has one.
  subscript(scalar: UInt32) -> UInt32? {
    place(of: scalar).map { numbers[Int(starts[$0])] }
  }
}

/// The numbers in the text of a `ScalarMap`; line ends in between mean nothing.
private struct PackedNumbers {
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

  mutating func difference() -> Int64 {
    let zigzag = Int64(next() ?? 0)
    return zigzag & 1 == 0 ? zigzag / 2 : -(zigzag + 1) / 2
  }
}
