internal import CPieces
internal import Retrieval

extension PieceTable {
  /// The built-in static embedding table, loaded lazily from the binary.
  static let standard: PieceTable = {
    let numbers = UnsafeBufferPointer(start: cpieces_numbers(), count: cpieces_numbers_size())
    let names = UnsafeBufferPointer(start: cpieces_names(), count: cpieces_names_size())
    guard let table = PieceTable(embeddings: Array(numbers), vocabulary: Array(names)) else {
      preconditionFailure("the built-in table of \(numbers.count) bytes does not fit its names")
    }
    return table
  }()
}
