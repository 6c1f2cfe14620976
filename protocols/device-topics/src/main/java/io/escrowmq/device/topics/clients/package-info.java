/**
 * A device as a protocol presents it to the sessions: its identity, connection, requests and recent
 * problems.
 */
@NullMarked
package io.escrowmq.device.topics.clients;

import org.jspecify.annotations.NullMarked;
