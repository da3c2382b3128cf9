@_exported public import Database  // SHIM

extension SQLiteError {
  package init(_ failure: FileSystem.Failure) {  // SHIM
    self.init(code: 10, message: "\(failure)", context: failure.operation)
  }
}
