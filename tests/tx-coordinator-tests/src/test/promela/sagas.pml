/*
 * What the saga engine promises, for SPIN (https://spinroot.com): one saga with a step and a pivot,
 * their services' fences, an application that repeats the start and cancels in a transaction, and a
 * store that goes back once. docs/reference/saga-results.md says it in words.
 *
 * Messages are facts: once sent, they arrive in any order, any number of times or never. A rewind
 * loses the commands that were sent after the backup.
 *
 * -DVARIANT=n breaks one rule on purpose; the checker has to find out.
 */

#define RULES 0                /* the design */
#define REPEAT_END 1           /* a repeated start publishes the end again */
#define LAST_CAUSE 2           /* the refusal of a settled step replaces the cause */
#define DUAL_WRITE 3           /* a cancellation is sent before its transaction commits */
#define DROP_EARLY 4           /* a cancellation without a saga is dropped */
#define EARLY_WITHOUT_FENCE 5  /* a start that finds a cancellation ends without a command */
#define RESTORED_FORGETS 6     /* a restored saga runs its pivot although it is cancelled */
#define RESTORED_TURNS_BACK 7  /* a cancellation undoes a restored saga at once */
#define CLEAN_EARLY 8          /* the fence is cleaned while commands are stored */

/* These break nothing: the checker has to find that each outcome is reached at all. */
#define COMPLETE_HAPPENS 9
#define CANCELLED_HAPPENS 10

#ifndef VARIANT
#define VARIANT RULES
#endif

mtype = {
  ABSENT, STEP_DOING, STEP_SETTLING, STEP_RECHECK, PIVOT_DOING, PIVOT_SETTLING, STEP_UNDOING,
  COMPLETE, UNDONE,
  NONE, REFUSED, TIMED_OUT, CANCELLED,
  NEW, DONE, CLOSED
}

/* Commands, as bits of Store.commands. Replies use the same bits in done and refused. */
#define DO_STEP 1
#define SETTLE_STEP 2
#define RECHECK_STEP 4
#define UNDO_STEP 8
#define DO_PIVOT 16
#define SETTLE_PIVOT 32

typedef Store {
  mtype phase = ABSENT;
  mtype cause = NONE;
  bool cancelled;
  byte commands;
  byte ends;
  mtype firstEvent = NONE;  /* only for the assertions, like inTime */
  bool inTime               /* a cancellation has arrived before any command of the pivot */
}

Store store;
Store backup;
bool hasBackup, restored, expired;
byte done, refused;
mtype stepRow = NEW, pivotRow = NEW;
byte stepEffects, pivotEffects;
bool cancelSent, cancelCommitted, pivotEverSent;
mtype published = NONE;

#define ended (store.phase == COMPLETE || store.phase == UNDONE)
#define stored(command) (store.commands & (command))

inline copy(from, to) {
  to.phase = from.phase; to.cause = from.cause; to.cancelled = from.cancelled;
  to.commands = from.commands; to.ends = from.ends;
  to.firstEvent = from.firstEvent; to.inTime = from.inTime
}

inline request(next, command) {
  store.phase = next;
  store.commands = store.commands | command;
  pivotEverSent = pivotEverSent || command == DO_PIVOT
}

inline recordCause(event) {
  store.firstEvent = (store.firstEvent == NONE -> event : store.firstEvent);
  store.cause = (store.cause == NONE || VARIANT == LAST_CAUSE -> event : store.cause)
}

inline end(outcome) {
  store.phase = outcome;
  store.ends++;
  assert(published == NONE || published == outcome);
  published = outcome;
  assert(outcome == COMPLETE || store.cause == store.firstEvent && store.cause != NONE);
  assert(store.cause != CANCELLED || cancelCommitted);
  assert(VARIANT != COMPLETE_HAPPENS || outcome != COMPLETE);
  assert(VARIANT != CANCELLED_HAPPENS || outcome != UNDONE || store.cause != CANCELLED)
}

inline beginPivot() {
  if
  :: store.cancelled && VARIANT != RESTORED_FORGETS -> request(PIVOT_SETTLING, SETTLE_PIVOT)
  :: else -> request(PIVOT_DOING, DO_PIVOT)
  fi
}

/* A service answers from its row. Only "do" runs a step, which may refuse. */
inline serve(command, row, effects, runs) {
  if
  :: row == NEW && runs -> row = DONE; effects++
  :: row == NEW -> row = CLOSED
  :: else
  fi;
  if
  :: row == DONE -> done = done | command
  :: else -> refused = refused | command
  fi
}

inline start() {
  if
  :: store.phase == ABSENT && (!store.cancelled || restored) -> request(STEP_DOING, DO_STEP)
  :: store.phase == ABSENT && store.cancelled && !restored ->
     if
     :: VARIANT == EARLY_WITHOUT_FENCE -> end(UNDONE)
     :: else -> request(STEP_SETTLING, SETTLE_STEP)
     fi
  :: ended && VARIANT == REPEAT_END -> store.ends++
  :: else
  fi
}

inline cancel() {
  store.inTime = store.inTime || !pivotEverSent;
  if
  :: ended || store.phase == STEP_UNDOING || store.cancelled
  :: store.phase == ABSENT && VARIANT == DROP_EARLY
  :: else ->
     store.cancelled = true;
     recordCause(CANCELLED);
     if
     :: store.phase == STEP_DOING && (!restored || VARIANT == RESTORED_TURNS_BACK) ->
        request(STEP_UNDOING, UNDO_STEP)
     :: store.phase == PIVOT_DOING -> request(PIVOT_SETTLING, SETTLE_PIVOT)
     :: else
     fi
  fi
}

#define stepRuns (store.phase == STEP_DOING || store.phase == STEP_SETTLING)
#define pivotRuns (store.phase == PIVOT_DOING || store.phase == PIVOT_SETTLING)

active proctype events() {
  do
  :: atomic {
       if
       /* The application. */
       :: !expired -> start()
       :: !cancelSent -> cancelSent = true; cancelCommitted = true
       :: !cancelSent && VARIANT == DUAL_WRITE -> cancelSent = true
       :: cancelSent && !expired -> cancel()

       /* The services. */
       :: stored(DO_STEP) -> serve(DO_STEP, stepRow, stepEffects, true)
       :: stored(SETTLE_STEP) -> serve(SETTLE_STEP, stepRow, stepEffects, false)
       :: stored(RECHECK_STEP) && stepRow != NEW -> serve(RECHECK_STEP, stepRow, stepEffects, false)
       :: stored(UNDO_STEP) ->
          stepEffects = stepEffects - (stepRow == DONE); stepRow = CLOSED; done = done | UNDO_STEP
       :: stored(DO_PIVOT) -> serve(DO_PIVOT, pivotRow, pivotEffects, true)
       :: stored(SETTLE_PIVOT) -> serve(SETTLE_PIVOT, pivotRow, pivotEffects, false)

       /* The engine. A restored saga is parked instead of timing out before its pivot. */
       :: stepRuns && (done & (DO_STEP | SETTLE_STEP)) ->
          if
          :: restored -> request(STEP_RECHECK, RECHECK_STEP)
          :: else -> beginPivot()
          fi
       :: stepRuns && (refused & (DO_STEP | SETTLE_STEP)) -> recordCause(REFUSED); end(UNDONE)
       :: store.phase == STEP_RECHECK && (done & RECHECK_STEP) -> beginPivot()
       :: store.phase == STEP_RECHECK && (refused & RECHECK_STEP) ->
          recordCause(REFUSED); request(STEP_UNDOING, UNDO_STEP)
       :: pivotRuns && (done & (DO_PIVOT | SETTLE_PIVOT)) -> end(COMPLETE)
       :: pivotRuns && (refused & (DO_PIVOT | SETTLE_PIVOT)) ->
          recordCause(REFUSED); request(STEP_UNDOING, UNDO_STEP)
       :: store.phase == STEP_UNDOING && (done & UNDO_STEP) -> end(UNDONE)
       :: store.phase == STEP_DOING && !restored ->
          recordCause(TIMED_OUT); request(STEP_UNDOING, UNDO_STEP)
       :: store.phase == PIVOT_DOING -> recordCause(TIMED_OUT); request(PIVOT_SETTLING, SETTLE_PIVOT)

       /* The operator, and the passing of time. */
       :: !hasBackup && !expired -> hasBackup = true; copy(store, backup)
       :: hasBackup && !restored && !expired -> restored = true; copy(backup, store)
       :: ended && !expired -> expired = true; store.commands = 0
       :: ended && (expired || VARIANT == CLEAN_EARLY) -> stepRow = NEW; pivotRow = NEW
       fi;

       assert(store.ends <= 1);
       assert(stepEffects <= 1 && pivotEffects <= 1);
       assert(published != COMPLETE || stepEffects == 1 && pivotEffects == 1);
       assert(published != UNDONE || stepEffects == 0 && pivotEffects == 0);
       assert(!store.inTime || pivotEffects == 0)
     }
  od
}
