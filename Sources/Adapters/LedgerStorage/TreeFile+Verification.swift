internal import Database
internal import Merkle
internal import Primitives
internal import Records

extension TreeFile {
  /// Reads the whole tree file of a closed ledger and describes any corruption; `nil` if it is
  /// intact or missing.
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
      // Retention may have pruned that height.
      let first = try ledger.integer("SELECT min(height) FROM executed WHERE height > 0") ?? 0
      let isPruned = root == nil && file.height < first
      return root == tree.root.bytes || isPruned
        ? nil : "it is not the tree of height \(file.height)"
    } catch is SQLiteError {
      // The database check reports this.
      return nil
    } catch {
      return "\(error)"
    }
  }
}
