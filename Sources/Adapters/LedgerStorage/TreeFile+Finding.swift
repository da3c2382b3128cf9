internal import Database
internal import Merkle
internal import Primitives
internal import Records

extension TreeFile {
  /// What is wrong with the file in the directory of a ledger that nobody has open; `nil` when it
  /// is sound or there is none. Reads all of it.
  package static func finding(in directory: String) -> String? {
    do {
      guard let tree = try tree(in: directory), let file = tree.file as? TreeFile else {
        return nil
      }
      try tree.checkFile()
      let ledger = try LedgerSchema.database(in: directory).open(.reader)
      let root = try ledger.bytes(
        "SELECT rows_root FROM executed WHERE height = ?",
        [.integer(Int64(clamping: file.height))])
      return root == tree.root.bytes ? nil : "it is not the tree of height \(file.height)"
    } catch is SQLiteError {
      // Whoever checks the database tells that.
      return nil
    } catch {
      return "\(error)"
    }
  }
}
