package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.spi.storage.HoldEntry;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A held message during a group commit. The hashes are needed to index the message when it is
 * released. {@code message} is null if the message is already in the database.
 */
public record HeldRow(
    HoldEntry entry, int sizeBytes, Supplier<Set<Long>> hashes, @Nullable MessageRow message) {}
