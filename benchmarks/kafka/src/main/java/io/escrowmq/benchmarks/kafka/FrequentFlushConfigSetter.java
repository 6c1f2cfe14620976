package io.escrowmq.benchmarks.kafka;

import java.util.Map;
import org.apache.kafka.streams.state.RocksDBConfigSetter;
import org.rocksdb.Options;

/**
 * Makes RocksDB flush often. A state store survives a kill only up to its last flush. With the
 * default write buffer of 16 MiB a flush may never happen, and then even a transactional store is
 * restored from the beginning.
 */
public final class FrequentFlushConfigSetter implements RocksDBConfigSetter {
  private static final long WRITE_BUFFER_BYTES = 1 << 20;

  @Override
  public void setConfig(String store, Options options, Map<String, Object> settings) {
    options.setWriteBufferSize(WRITE_BUFFER_BYTES);
  }

  @Override
  public void close(String store, Options options) {
    // No resources were created, so there is nothing to close.
  }
}
