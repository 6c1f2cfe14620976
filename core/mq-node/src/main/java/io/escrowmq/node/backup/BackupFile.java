package io.escrowmq.node.backup;

import java.util.OptionalLong;

/**
 * A file of a backup, by its path with slashes below the folder's store. One that is {@code
 * finished} is never changed by any store that has it, and the engine's verification compares all
 * of it with checksums of its own: it may have no CRC-32C here.
 */
record BackupFile(String name, long bytes, OptionalLong checksum, boolean finished) {}
