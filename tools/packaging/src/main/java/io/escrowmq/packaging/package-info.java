/**
 * Builds the installation packages of a server.
 *
 * <p>Start at {@link io.escrowmq.packaging.Packages}, which lays out one folder, {@link
 * io.escrowmq.packaging.InstallationLayout}, and writes that folder as an archive, a Debian package
 * and a container image.
 */
@NullMarked
package io.escrowmq.packaging;

import org.jspecify.annotations.NullMarked;
