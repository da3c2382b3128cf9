import Database
import Glibc
import MemoryStorage
import Primitives
import Records
import Synchronization
import Testing

/// The thread whose writes exceed a quota, or 0.
private let threadOverQuota = Atomic<UInt>(0)

private typealias Write = @convention(c) (Int32, UnsafeRawPointer?, Int, off_t) -> Int

/// The C library's function under its other name.
private let realWrite = unsafeBitCast(dlsym(nil, "pwrite64"), to: Write.self)

/// Replaces `pwrite` in the test process, since a real quota needs a prepared file system.
@_cdecl("pwrite")
func writeUnderQuota(_ file: Int32, _ bytes: UnsafeRawPointer?, _ count: Int, _ offset: off_t)
  -> Int
{
  guard threadOverQuota.load(ordering: .relaxed) == pthread_self() else {
    return realWrite(file, bytes, count, offset)
  }
  errno = EDQUOT
  return -1
}

@Suite(.serialized) struct QuotaTests {
  @Test func `deferred changes share a commit, and outlive one that fails`() throws {
    let directory = try StoreDirectory()
    let store = try directory.open()
    let outside = try MemoryStore(reading: directory.path, secret: .zero)
    let texts = Sample.texts(0..<10)
    store.beginBatch()
    for text in texts { try store.note(nil, missing: [(text.memory, text.space)]) }
    #expect(try [store.missingCount(), outside.missingCount()] == [10, 0])
    threadOverQuota.store(pthread_self(), ordering: .relaxed)
    #expect(throws: SQLiteError.self) { try store.keep([texts[0]]) }
    #expect(throws: SQLiteError.self) { try store.endBatch() }
    threadOverQuota.store(0, ordering: .relaxed)
    #expect(try store.missingCount() == 10 && store.holding(texts).isEmpty)
    store.beginBatch()
    try store.keep([texts[1]])
    #expect(try outside.missingCount() == 9 && outside.holding(texts) == [texts[1]])
  }

  @Test func `an exceeded quota is a full disk, and the write can be repeated`() throws {
    let directory = try StoreDirectory()
    let store = try directory.open()
    let texts = Sample.texts(0..<10)
    threadOverQuota.store(pthread_self(), ordering: .relaxed)
    let error = #expect(throws: SQLiteError.self) { try store.keep(texts) }
    threadOverQuota.store(0, ordering: .relaxed)
    #expect(error?.isDiskFull == true)
    try store.keep(texts)
    #expect(try store.holding(texts) == texts)
  }
}
