import Merkle
import Primitives
import Testing

/// The vectors of the certificate-transparency project, with SHA-256 as in RFC 6962.
@Suite struct TransparencyVectorTests {
  private static let leaves = [
    "", "00", "10", "2021", "3031", "40414243", "5051525354555657",
    "606162636465666768696a6b6c6d6e6f",
  ].map { TransparencyHasher.leaf(Hexadecimal.bytes($0) ?? []) }

  static let roots: [(Int, String)] = [
    (1, "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d"),
    (2, "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125"),
    (3, "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77"),
    (4, "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7"),
    (5, "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4"),
    (6, "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef"),
    (7, "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c"),
    (8, "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328"),
  ]

  static let inclusions: [(UInt64, UInt64, [String])] = [
    (0, 1, []),
    (
      0, 8,
      [
        "96a296d224f285c67bee93c30f8a309157f0daa35dc5b87e410b78630a09cfc7",
        "5f083f0a1a33ca076a95279832580db3e0ef4584bdff1f54c8a360f50de3031e",
        "6b47aaf29ee3c2af9af889bc1fb9254dabd31177f16232dd6aab035ca39bf6e4",
      ]
    ),
    (
      5, 8,
      [
        "bc1a0643b12e4d2d7c77918f44e0f4f79a838b6cf9ec5b5c283e1f4d88599e6b",
        "ca854ea128ed050b41b35ffc1b87b8eb2bde461e9e3b5596ece6b9d5975a0ae0",
        "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
      ]
    ),
    (2, 3, ["fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125"]),
    (
      1, 5,
      [
        "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",
        "5f083f0a1a33ca076a95279832580db3e0ef4584bdff1f54c8a360f50de3031e",
        "bc1a0643b12e4d2d7c77918f44e0f4f79a838b6cf9ec5b5c283e1f4d88599e6b",
      ]
    ),
  ]

  static let consistencies: [(UInt64, UInt64, [String])] = [
    (1, 1, []),
    (
      1, 8,
      [
        "96a296d224f285c67bee93c30f8a309157f0daa35dc5b87e410b78630a09cfc7",
        "5f083f0a1a33ca076a95279832580db3e0ef4584bdff1f54c8a360f50de3031e",
        "6b47aaf29ee3c2af9af889bc1fb9254dabd31177f16232dd6aab035ca39bf6e4",
      ]
    ),
    (
      6, 8,
      [
        "0ebc5d3437fbe2db158b9f126a1d118e308181031d0a949f8dededebc558ef6a",
        "ca854ea128ed050b41b35ffc1b87b8eb2bde461e9e3b5596ece6b9d5975a0ae0",
        "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7",
      ]
    ),
    (
      2, 5,
      [
        "5f083f0a1a33ca076a95279832580db3e0ef4584bdff1f54c8a360f50de3031e",
        "bc1a0643b12e4d2d7c77918f44e0f4f79a838b6cf9ec5b5c283e1f4d88599e6b",
      ]
    ),
  ]

  private let tree = MerkleTree(TransparencyHasher())

  private func subtree(_ reference: SubtreeReference) -> Digest {
    let count = 1 << reference.level
    let start = Int(reference.index) * count
    let leaves = TransparencyVectorTests.leaves
    return NaiveTree(hasher: TransparencyHasher()).root(leaves[start..<(start + count)])
  }

  @Test(arguments: roots)
  func `roots are the published ones`(count: Int, root: String) throws {
    let leaves = Array(TransparencyVectorTests.leaves.prefix(count))
    #expect(tree.root(of: leaves).hexadecimal == root)
    #expect(try tree.hash(of: 0..<UInt64(count), from: subtree).hexadecimal == root)
  }

  @Test(arguments: inclusions)
  func `inclusion paths are the published ones`(
    index: UInt64, count: UInt64, path: [String]
  ) throws {
    let computed = try tree.inclusionPath(of: index, in: count, from: subtree)
    #expect(computed.map(\.hexadecimal) == path)
    let leaf = TransparencyVectorTests.leaves[Int(index)]
    #expect(
      tree.root(from: leaf, at: index, in: count, through: computed)?.hexadecimal
        == TransparencyVectorTests.roots[Int(count) - 1].1)
  }

  @Test(arguments: consistencies)
  func `consistency paths are the published ones`(
    old: UInt64, count: UInt64, path: [String]
  ) throws {
    let computed = try tree.consistencyPath(from: old, to: count, from: subtree)
    #expect(computed.map(\.hexadecimal) == path)
    let oldRoot = try #require(
      Digest(hexadecimal: TransparencyVectorTests.roots[Int(old) - 1].1))
    let root = try #require(Digest(hexadecimal: TransparencyVectorTests.roots[Int(count) - 1].1))
    #expect(
      tree.isConsistent(oldRoot: oldRoot, old: old, root: root, count: count, path: computed))
  }
}
