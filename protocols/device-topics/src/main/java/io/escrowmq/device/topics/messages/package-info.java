/**
 * A message in the words of devices, and how it is stored so that clients of other protocols see an
 * ordinary one. Start at {@code Publication} and {@code StoredForm}.
 */
@NullMarked
package io.escrowmq.device.topics.messages;

import org.jspecify.annotations.NullMarked;
