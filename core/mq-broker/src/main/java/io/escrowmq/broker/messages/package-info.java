/** What a message says in its properties, and how it is encoded as it is stored. */
@NullMarked
package io.escrowmq.broker.messages;

import org.jspecify.annotations.NullMarked;
