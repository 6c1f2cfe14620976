/**
 * What a server is installed from.
 *
 * <p>Start at {@link io.escrowmq.packaging.Packages}: it lays out one folder, {@link
 * io.escrowmq.packaging.Installation}, and writes it as an archive, a Debian package and a
 * container image.
 */
@NullMarked
package io.escrowmq.packaging;

import org.jspecify.annotations.NullMarked;
