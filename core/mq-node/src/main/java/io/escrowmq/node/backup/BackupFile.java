package io.escrowmq.node.backup;

import java.util.OptionalLong;

/**
 * A file of a backup, named by its slash-separated path below the backup's directory {@code store}.
 * A {@code finished} file is immutable and fully covered by the engine's own checksums, so the
 * manifest may omit its CRC-32C.
 */
record BackupFile(String name, long bytes, OptionalLong checksum, boolean finished) {}
