/**
 * Typed access to parsed JSON objects, for the server's modules that do not bind JSON to records.
 * Start at {@link io.escrowmq.json.reader.JsonObject}.
 */
@NullMarked
package io.escrowmq.json.reader;

import org.jspecify.annotations.NullMarked;
