extension SQLiteConnection {
  package enum Mode { case create, readOnly, memory }  // SHIM

  package convenience init(path: String, mode: Mode, cacheBytes: Int = 2_097_152)  // SHIM
    throws(SQLiteError)
  {
    try self.init(
      opening: mode == .memory ? ":memory:" : path, isReadOnly: mode == .readOnly,
      cacheBytes: cacheBytes)
    if mode == .create { try configureWriter() }
  }
}
