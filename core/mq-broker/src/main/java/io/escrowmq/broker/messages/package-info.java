/** Parses message properties, and encodes messages for storage. */
@NullMarked
package io.escrowmq.broker.messages;

import org.jspecify.annotations.NullMarked;
