internal import Primitives

/// Append-only storage for the edits since a `TrieFile` was written, outside of the heap.
package protocol TrieEditLog: AnyObject, Sendable {
  /// Appends edits and returns the index of the first; `nil` if there is no space.
  func append(_ edits: [TrieEdit]) -> UInt32?
  /// Reads the edit at an index; the caller verifies it.
  func edit(at index: UInt32) throws(TrieFileError) -> TrieEdit
}

/// An edit of a page, in one machine word.
enum PageChange: Sendable {
  case logged(UInt32)
  indirect case resident(TrieEdit)

  func read(from file: any TrieFile) throws(TrieFileError) -> TrieEdit {
    switch self {
    case .resident(let edit): return edit
    case .logged(let index):
      guard let log = file.editLog else { preconditionFailure("edit \(index) is not in the log") }
      return try log.edit(at: index)
    }
  }
}

/// A change with its key, while its section is edited.
struct KeyedChange: TrieEntry {
  let key: Digest
  let change: PageChange
}

extension TrieFile {
  func edits(of changes: ArraySlice<PageChange>) throws(TrieFileError) -> [TrieEdit] {
    try changes.map { change throws(TrieFileError) in try change.read(from: self) }
  }
}
