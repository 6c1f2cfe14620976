/**
 * The names and bytes of archived objects, as docs/internals/formats/archive.md describes them.
 * Start with {@link io.escrowmq.archive.format.ObjectBuilder}.
 */
@NullMarked
package io.escrowmq.archive.format;

import org.jspecify.annotations.NullMarked;
