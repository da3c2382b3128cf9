import Primitives
import Testing

@Suite struct BinarySearchTests {
  @Test(arguments: 0..<12) func `every slice agrees with a linear search`(count: Int) {
    let numbers = (0..<count).map { $0 / 2 * 3 }
    for start in 0...count {
      let slice = numbers[start...]
      for wanted in -1...18 {
        #expect(slice.partitionPoint { $0 < wanted } == slice.firstIndex { $0 >= wanted } ?? count)
        #expect(slice.binarySearch(for: wanted) { $0 } == slice.firstIndex(of: wanted))
      }
    }
  }
}
