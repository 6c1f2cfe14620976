package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.codec.LogEntryEncoder;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.entries.EntryData;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies JRaft's operations on its log: an election truncates the end, a checkpoint truncates the
 * start, and a snapshot from another member replaces it.
 */
final class EntryLogStorageTest {

  private static final int BYTES = 64 * 1024;

  @TempDir private Path folder;
  private final ConfigurationManager configurations = new ConfigurationManager();
  private LogStorage log;

  @BeforeEach
  void open() {
    log =
        new EntryLogStorage(folder.resolve("entries"), new SyncLatencyTracker(TimeSource.system()));
    assertThat(log.init(options(configurations))).isTrue();
  }

  private static LogStorageOptions options(ConfigurationManager configurations) {
    LogStorageOptions options = new LogStorageOptions();
    options.setGroupId("test");
    options.setConfigurationManager(configurations);
    options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
    return options;
  }

  @AfterEach
  void close() {
    log.shutdown();
  }

  private void reopen() {
    close();
    open();
  }

  @Test
  void whatWasAppendedIsThereAfterARestart() {
    append(1, 300, 1);
    reopen();
    assertThat(log.getFirstLogIndex()).isEqualTo(1);
    assertThat(log.getLastLogIndex()).isEqualTo(300);
    LongStream.rangeClosed(1, 300).forEach(index -> assertEntry(index, 1));
  }

  @Test
  void theEndIsCutAndWrittenAnew() {
    append(1, 300, 1);
    assertThat(log.truncateSuffix(250)).isTrue();
    assertThat(log.getLastLogIndex()).isEqualTo(250);
    assertThat(log.getEntry(251)).isNull();
    append(251, 260, 2);
    reopen();
    assertThat(log.getLastLogIndex()).isEqualTo(260);
    assertEntry(250, 1);
    assertEntry(251, 2);
  }

  @Test
  void theBeginningIsCut() {
    append(1, 300, 1);
    assertThat(log.truncatePrefix(200)).isTrue();
    assertThat(log.getFirstLogIndex()).isEqualTo(200);
    assertThat(log.getEntry(199)).isNull();
    assertEntry(200, 1);
    append(301, 310, 2);
    reopen();
    assertThat(log.getFirstLogIndex()).isLessThanOrEqualTo(200); // whole files are dropped
    assertThat(log.getLastLogIndex()).isEqualTo(310);
    assertEntry(200, 1);
    assertEntry(310, 2);
  }

  @Test
  void everythingIsReplaced() {
    append(1, 300, 1);
    assertThat(log.reset(1000)).isTrue();
    append(1000, 1010, 3);
    reopen();
    assertThat(log.getFirstLogIndex()).isEqualTo(1000);
    assertThat(log.getLastLogIndex()).isEqualTo(1010);
    assertThat(log.getEntry(300)).isNull();
  }

  @Test
  void configurationsAreToldWhenItIsOpened() {
    append(1, 5, 1);
    LogEntry change = new LogEntry(EntryType.ENTRY_TYPE_CONFIGURATION);
    change.setId(new LogId(6, 2));
    change.setPeers(List.of(PeerId.parsePeer("127.0.0.1:1"), PeerId.parsePeer("127.0.0.1:2")));
    assertThat(log.appendEntry(change)).isTrue();
    reopen();
    assertThat(configurations.getLastConfiguration().getId()).isEqualTo(new LogId(6, 2));
    assertThat(configurations.getLastConfiguration().getConf().listPeers()).hasSize(2);
  }

  /**
   * JRaft may append entries after a gap before another of its threads reports that a snapshot
   * covers the gap.
   */
  @Test
  void entriesBehindASnapshotMayComeFirst() {
    append(1, 5, 1);
    append(100, 110, 2);
    assertThat(log.truncatePrefix(100)).isTrue();
    assertThat(log.getFirstLogIndex()).isEqualTo(100);
    assertThat(log.getLastLogIndex()).isEqualTo(110);
  }

  @Test
  void whatAnEarlierVersionKeptInRocksDbIsTakenOver() {
    close();
    RaftOptions former = new RaftOptions();
    former.setOpenStatistics(false);
    log = new RocksDBLogStorage(folder.resolve(LegacyLogMigration.FOLDER).toString(), former);
    assertThat(log.init(options(new ConfigurationManager()))).isTrue();
    append(1, 50, 1);
    assertThat(log.truncatePrefix(20)).isTrue();
    reopen();
    assertThat(log.getFirstLogIndex()).isEqualTo(20);
    assertThat(log.getLastLogIndex()).isEqualTo(50);
    LongStream.rangeClosed(20, 50).forEach(index -> assertEntry(index, 1));
    reopen();
    append(51, 60, 2);
    assertThat(folder).isDirectoryNotContaining(file -> !file.endsWith("entries"));
  }

  private void append(long from, long to, long epoch) {
    List<LogEntry> entries =
        LongStream.rangeClosed(from, to).mapToObj(index -> entry(index, epoch)).toList();
    assertThat(log.appendEntries(entries)).isEqualTo(entries.size());
  }

  private static LogEntry entry(long index, long epoch) {
    LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
    entry.setId(new LogId(index, epoch));
    entry.setData(ByteBuffer.allocate(BYTES).putLong(0, index * 31 + epoch));
    return entry;
  }

  private void assertEntry(long index, long epoch) {
    LogEntry entry = log.getEntry(index);
    assertThat(entry.getId()).isEqualTo(new LogId(index, epoch));
    assertThat(entry.getData().remaining()).isEqualTo(BYTES);
    assertThat(entry.getData().getLong(entry.getData().position())).isEqualTo(index * 31 + epoch);
  }

  @Test
  void anEntryIsStoredInTheEncodingOfTheLibrary() {
    LogEntryEncoder encoder = LogEntryV2CodecFactory.getInstance().encoder();
    for (int size : new int[] {0, 1, 127, 128, 16_383, 16_384, 3 << 20}) {
      LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
      entry.setId(new LogId(1L << 40, size));
      entry.setData(ByteBuffer.allocate(size + 1).put(size, (byte) 7).position(1));
      EntryData data = EntryLogStorage.encoded(entry, encoder);
      ByteBuffer stored = ByteBuffer.allocate(data.bytes().length + size);
      stored.put(data.bytes()).put(data.suffix().duplicate());
      assertThat(stored.flip()).isEqualTo(ByteBuffer.wrap(encoder.encode(entry)));
    }
  }
}
