package io.escrowmq.spi.storage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A list of mutations that are applied atomically.
 *
 * @param durability overrides the store's setting; the only level that may be weaker than that
 *     setting is {@link Durability#WRITTEN}
 * @param patient true if no client waits for the receipt. An engine may then delay the batch for a
 *     millisecond to share the sync of a batch that a client waits for; the guarantees are the same
 * @param large true if the batch may have up to {@link #MAX_LARGE_MUTATIONS} mutations; only for an
 *     engine with {@link Capability#LARGE_BATCHES}
 */
public record WriteBatch(
    List<Mutation> mutations, Optional<Durability> durability, boolean patient, boolean large) {

  /** The maximum number of mutations in one batch. */
  public static final int MAX_MUTATIONS = 4096;

  /** The maximum number of mutations in a large batch. */
  public static final int MAX_LARGE_MUTATIONS = 32_000;

  /** The maximum total size of the messages, keys and values in one batch, in bytes. */
  public static final int MAX_BYTES = 16 * 1024 * 1024;

  /**
   * The table for the state of stream applications. Unlike other tables it can grow large, so a
   * full store rejects its rows like messages.
   */
  public static final String STATE_TABLE = "stream-state";

  public WriteBatch {
    mutations = List.copyOf(mutations);
    if (mutations.isEmpty()) {
      throw new IllegalArgumentException("a batch must contain at least one mutation");
    }
  }

  /** Creates a batch that is not large, which every engine accepts. */
  public WriteBatch(List<Mutation> mutations, Optional<Durability> durability, boolean patient) {
    this(mutations, durability, patient, false);
  }

  /** Creates a batch that the engine must not delay. */
  public WriteBatch(List<Mutation> mutations, Optional<Durability> durability) {
    this(mutations, durability, false);
  }

  /** A batch with the store's own durability. */
  public static WriteBatch of(Mutation... mutations) {
    return new WriteBatch(List.of(mutations), Optional.empty());
  }

  /** Starts an empty batch. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Whether the batch stores messages or rows of {@link #STATE_TABLE}. Other batches (decisions,
   * other rows) are small, so an engine that is {@link StorageHealth.State#FULL} accepts them for
   * as long as possible.
   */
  public boolean carriesMessages() {
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Append
          || mutation instanceof Mutation.Hold
          || mutation instanceof Mutation.Restore.Visible
          || mutation instanceof Mutation.Restore.Held
          || (mutation instanceof Mutation.Put put && put.table().equals(STATE_TABLE))) {
        return true;
      }
    }
    return false;
  }

  /** Collects mutations. Not thread-safe. */
  public static final class Builder {
    private final List<Mutation> mutations = new ArrayList<>();
    private Optional<Durability> durability = Optional.empty();
    private boolean patient;

    private Builder() {}

    /** Adds a mutation at the end. */
    public Builder add(Mutation mutation) {
      mutations.add(mutation);
      return this;
    }

    /** Adds mutations at the end. */
    public Builder addAll(List<Mutation> more) {
      mutations.addAll(more);
      return this;
    }

    /** Overrides the store's durability for this batch. */
    public Builder durability(Durability level) {
      durability = Optional.of(level);
      return this;
    }

    /**
     * Sets whether the engine may delay the batch briefly because no client waits for the receipt.
     */
    public Builder patient(boolean deferrable) {
      patient = deferrable;
      return this;
    }

    /** Builds the batch. */
    public WriteBatch build() {
      return new WriteBatch(mutations, durability, patient);
    }
  }
}
