/**
 * Encodings that the server and application libraries share: {@link io.escrowmq.codec.ByteWriter}
 * and {@link io.escrowmq.codec.ByteReader} for rows and requests, bounded decompression, hash
 * functions, the decoding of text files, the original place of a dead letter, and string literals
 * of stored JSON. Not part of the API: this package may change in any release.
 */
@NullMarked
package io.escrowmq.codec;

import org.jspecify.annotations.NullMarked;
