package io.escrowmq.database.store.writing;

import java.util.List;

/**
 * A group that is ready to commit.
 *
 * @param overlay the group's changes
 * @param results one result per job
 * @param changes false if there is nothing to commit
 * @param durable whether the commit must reach the disk
 * @param significant whether the loss of this commit must be reported as data loss. False for a
 *     non-durable commit that neither appends messages nor changes the number of holds, such as a
 *     count of check-backs
 */
public record PreparedGroup(
    GroupOverlay overlay,
    List<WriterJob.Write> group,
    List<BatchResult> results,
    boolean changes,
    boolean durable,
    boolean significant) {}
