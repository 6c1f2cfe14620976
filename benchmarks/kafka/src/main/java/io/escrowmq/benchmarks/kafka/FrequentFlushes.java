package io.escrowmq.benchmarks.kafka;

import java.util.Map;
import org.apache.kafka.streams.state.RocksDBConfigSetter;
import org.rocksdb.Options;

/**
 * A store survives a kill only as far as RocksDB has flushed it. With the usual write buffer of 16
 * MiB, that may be never: then even a transactional store is restored from the start.
 */
public final class FrequentFlushes implements RocksDBConfigSetter {
  private static final long WRITE_BUFFER_BYTES = 1 << 20;

  @Override
  public void setConfig(String store, Options options, Map<String, Object> settings) {
    options.setWriteBufferSize(WRITE_BUFFER_BYTES);
  }

  @Override
  public void close(String store, Options options) {
    // It has made nothing that has to be closed.
  }
}
