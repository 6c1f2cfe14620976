/**
 * Parses message properties, and encodes messages for storage.
 *
 * <p>Code that adds a property to the copy of an accepted message passes the properties through
 * {@code PropertyTrimmer}, because the original may be at the size limit.
 */
@NullMarked
package io.escrowmq.broker.messages;

import org.jspecify.annotations.NullMarked;
