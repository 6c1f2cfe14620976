/** Tests of the installation packages. */
@NullMarked
package io.escrowmq.packaging;

import org.jspecify.annotations.NullMarked;
