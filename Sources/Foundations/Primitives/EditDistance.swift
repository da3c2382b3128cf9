extension String {
  /// Returns the restricted Damerau-Levenshtein distance in bytes: the number of insertions,
  /// deletions, substitutions and adjacent transpositions.
  package func editDistance(to other: String) -> Int {
    let (left, right) = (Array(utf8), Array(other.utf8))
    var secondPrevious: [Int] = []
    var previous = Array(0...right.count)
    for (row, character) in left.enumerated() {
      var current = [row + 1]
      current.reserveCapacity(right.count + 1)
      for (column, other) in right.enumerated() {
        var cost = min(previous[column + 1], current[column]) + 1
        cost = min(cost, previous[column] + (character == other ? 0 : 1))
        if row > 0, column > 0, character == right[column - 1], left[row - 1] == other {
          cost = min(cost, secondPrevious[column - 1] + 1)
        }
        current.append(cost)
      }
      secondPrevious = previous
      previous = current
    }
    return previous[right.count]
  }
}
