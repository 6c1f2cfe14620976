/** Tests of how the files and values of operators are read. */
@NullMarked
package io.escrowmq.server.files;

import org.jspecify.annotations.NullMarked;
