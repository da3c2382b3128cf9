internal import Primitives

/// Append-only storage for the edits since a `TrieFile` was written, outside of the heap.
package protocol TrieEditLog: AnyObject, Sendable {
  /// Adds edits and returns the index of the first; `nil` if there is no room for them.
  func append(_ edits: [TrieEdit]) -> UInt32?
  /// The edit at an index; the caller checks it.
  func edit(at index: UInt32) throws(TrieFault) -> TrieEdit
}

/// An edit of a page, in one word.
enum PageChange: Sendable {
  case logged(UInt32)
  indirect case resident(TrieEdit)

  func read(from file: any TrieFile) throws(TrieFault) -> TrieEdit {
    switch self {
    case .resident(let edit): return edit
    case .logged(let index):
      guard let log = file.editLog else { preconditionFailure("edit \(index) of no log") }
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
  func edits(of changes: ArraySlice<PageChange>) throws(TrieFault) -> [TrieEdit] {
    try changes.map { change throws(TrieFault) in try change.read(from: self) }
  }
}
