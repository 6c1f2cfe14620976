package io.escrowmq.archive;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of verifying some objects of a topic.
 *
 * @param next the number of the object with which to continue; absent on the last page
 * @param damaged one sentence for each object that is missing or has changed
 * @param unknown on the last page, the objects in the topic's folder that the store does not list
 * @param deleted on the last page, the unknown objects that were deleted
 * @param advice if there are unknown objects, a text that describes their messages and how to
 *     export those messages
 */
public record VerificationPage(
    long objects,
    long bytes,
    @Nullable Long next,
    List<String> damaged,
    List<String> unknown,
    List<String> deleted,
    @Nullable String advice) {}
