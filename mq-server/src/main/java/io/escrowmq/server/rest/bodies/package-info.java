/**
 * Makes message bodies readable: decompresses them within limits, and shows them as text or in
 * hexadecimal. Start at {@link io.escrowmq.server.rest.bodies.BodyPreview}.
 */
@NullMarked
package io.escrowmq.server.rest.bodies;

import org.jspecify.annotations.NullMarked;
