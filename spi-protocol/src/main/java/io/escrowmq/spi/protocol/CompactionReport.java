package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Internal;
import java.util.List;

/** Reports the old values that compaction cannot remove. Thread-safe. */
@Internal
public interface CompactionReport {
  /** Returns the compacted topics in which a sampled key was found in more than one queue. */
  List<String> topicsWithSplitKeys();
}
