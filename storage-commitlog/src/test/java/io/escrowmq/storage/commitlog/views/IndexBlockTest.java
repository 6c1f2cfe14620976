package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** The stored forms of an index block. */
final class IndexBlockTest {

  /** One single message, as every release has stored it. */
  private static final String SINGLE =
      "0000000000001038" + "0000000000002000" + "0000000000000063" + "000000c8" + "00000028";

  private static final IndexEntry SINGLE_ENTRY =
      new IndexEntry(new BodyRef(0x1038, 40, 200), 0x2000, 99, 0);
  private static final BodyRef BATCH = new BodyRef(0x3000, 16, 0x7000);

  @Test
  void aBlockOfSingleMessagesKeepsItsStoredForm() {
    IndexBlock block = IndexBlock.decode(1, HexFormat.of().parseHex(SINGLE));
    assertThat(block.get(128)).isEqualTo(SINGLE_ENTRY);
    assertThat(HexFormat.of().formatHex(block.encode(1))).isEqualTo(SINGLE);
  }

  @Test
  void oneBatchMayFillABlock() {
    IndexBlock block = IndexBlock.empty(128);
    block.add(128, 256, new IndexEntry(BATCH, 0x3000, 100, 256));
    assertThat(IndexBlock.isCollapsed(block.encode(IndexBlock.ENTRIES))).isFalse();
  }

  @Test
  void aBatchContinuesABlockOfSingleMessages() {
    IndexBlock block = IndexBlock.decode(1, HexFormat.of().parseHex(SINGLE)).roomFor(129);
    block.add(129, 256, new IndexEntry(BATCH, 0x3000, 100, 256));

    byte[] stored = block.encode(IndexBlock.ENTRIES);

    String batch =
        "0000000000003000" + "0000000000000081" + "0000000000000064" + "00007000" + "0100" + "0010";
    assertThat(HexFormat.of().formatHex(stored)).isEqualTo(SINGLE + batch + "0001" + "0080" + "01");
    IndexBlock read = IndexBlock.decode(1, stored);
    assertThat(read.get(128)).isEqualTo(SINGLE_ENTRY);
    assertThat(read.get(255)).isEqualTo(new IndexEntry(BATCH, 0x3000 + 126, 100, 256));
    assertThat(read.get(255).offsetsLeft()).isEqualTo(130);
    assertThat(IndexBlock.isFull(stored)).isTrue();
    assertThat(IndexBlock.isFull(block.encode(IndexBlock.ENTRIES - 1))).isFalse();
    assertThat(IndexBlock.isFull(block.encode(1))).isFalse();
  }
}
