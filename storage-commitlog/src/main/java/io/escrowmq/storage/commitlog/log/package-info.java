/**
 * The log itself: the encoding of a batch as a frame, and the path of frames through the ring into
 * segments on disk and back.
 *
 * <p>Start at {@code FrameLayout} (the format), then read {@link FrameRingBuffer} and {@code
 * LogWriter} (the write path), {@link LogSegments} (the files) and {@code LogScanner} (reading
 * after a crash). This package does not interpret mutations.
 */
@NullMarked
package io.escrowmq.storage.commitlog.log;

import org.jspecify.annotations.NullMarked;
