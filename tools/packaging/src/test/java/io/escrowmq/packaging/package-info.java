/** Tests of what a server is installed from. */
@NullMarked
package io.escrowmq.packaging;

import org.jspecify.annotations.NullMarked;
