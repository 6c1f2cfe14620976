package io.escrowmq.spi.storage;

import java.nio.channels.FileChannel;

/**
 * The location of a record in a file, from which a protocol can send the record without copying it.
 *
 * @param file must be neither closed nor repositioned by the user of the range
 * @param offset the offset of the record's first byte in the file
 */
public record FileRange(FileChannel file, long offset, int length) {}
