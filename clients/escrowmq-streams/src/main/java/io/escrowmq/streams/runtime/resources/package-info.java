/**
 * Divides processor time and memory among the task runners of a JVM. Start with {@code
 * ResourceShare}, which is the view of one task runner. Not part of the API.
 */
@NullMarked
package io.escrowmq.streams.runtime.resources;

import org.jspecify.annotations.NullMarked;
