/** The command {@code sql}. Start with {@link io.escrowmq.commandline.sql.SqlCommand}. */
@NullMarked
package io.escrowmq.commandline.sql;

import org.jspecify.annotations.NullMarked;
