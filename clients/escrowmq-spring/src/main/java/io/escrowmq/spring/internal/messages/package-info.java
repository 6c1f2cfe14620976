/** The payloads, headers and observations of sent and received messages. Not part of the API. */
@NullMarked
package io.escrowmq.spring.internal.messages;

import org.jspecify.annotations.NullMarked;
