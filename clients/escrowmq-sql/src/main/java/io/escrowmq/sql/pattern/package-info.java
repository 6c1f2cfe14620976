/**
 * The matcher of MATCH_RECOGNIZE. A pattern compiles to a {@link
 * io.escrowmq.sql.pattern.PatternProgram}, which {@link io.escrowmq.sql.pattern.PatternMatcher}
 * runs without backtracking, so no rows are stored.
 */
@NullMarked
package io.escrowmq.sql.pattern;

import org.jspecify.annotations.NullMarked;
