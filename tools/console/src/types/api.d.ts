// What the REST API answers, as far as the console shows it. What a server does not know is absent.

type Role = 'LOOK' | 'OPERATE' | 'SETTLE' | 'ADMIN' | 'MAINTAIN' | 'UNMASK';

interface BrokerArchive {
  broker: string;
  url: string;
  problems: Array<{kind: string, detail: string, remedy: string}>;
}

interface ArchivedTopic {
  broker?: string;
  topic: string;
  archived: boolean;
  messages: number;
  bytes: number;
  oldestAt: string | null;
  pendingMessages: number;
  pendingSince: string | null;
  retentionHours: number;
  locked: boolean;
}

interface Session {
  user?: string;
  roles: Role[];
  asked: boolean;
  changeGranted?: boolean;
  csrf?: string;
  command?: string;
}

interface LoginMethods {
  ldap: boolean;
  oidc: boolean;
}

interface Finding {
  brokers?: string[];
  id?: string;
  code: string;
  topic?: string;
  state?: 'OPEN' | 'ACKNOWLEDGED';
  acknowledged?: {at: string, user: string, note: string};
  severity: 'ACT' | 'LOOK';
  count?: number;
  subject?: string;
  since?: string;
  text?: string;
  page?: string;
  command?: string;
}

interface PastFinding extends Finding {
  firstSeen: string;
  lastSeen: string;
  active: boolean;
  broker: string;
}

interface HistoryPoint {
  at: string;
  inPerSecond: number;
  outPerSecond: number;
  peakInPerSecond: number;
  peakOutPerSecond: number;
  lag: number;
  deadLetters: number;
  acknowledgeP50Ms?: number;
  acknowledgeP99Ms?: number;
  partial: boolean;
}

interface HistorySeries {
  from: string;
  to: string;
  stepMinutes: number;
  points: HistoryPoint[];
  missingBrokers: string[];
}

interface Overview {
  well: boolean;
  findings: Finding[];
  counts: Record<string, number | undefined>;
}

interface LivePoint {
  at: string;
  inPerSecond?: number;
  outPerSecond?: number;
  acknowledgeP50Ms?: number;
  acknowledgeP99Ms?: number;
  openTransactions?: number;
  usedBytes?: number;
  freeBytes?: number;
}

interface Cluster {
  disposable?: boolean;
  cluster: string;
  broker: string;
  version: string;
  storage: string;
  durability: string;
  survives: string[];
  health: {
    canSend: boolean;
    reason: string;
    remedy: string;
    storage: {state: string; reason: string; remedy: string};
    protocols: Record<string, boolean>;
  };
  endpoints: Record<string, string>;
  statistics: Record<string, number>;
  servers: Array<{name: string; nameServer: string; http: string}>;
  brokers: Array<{name: string; server: string; address: string; served: boolean}>;
}

interface ClusterStatus {
  well: boolean;
  troubles: Array<{text: string; remedy: string}>;
  server: string;
  drained: boolean;
  shards: Array<{shard: number; broker: string; server: string; address: string; replicas: Replica[]}>;
  placement?: {members: PlacedMember[]; databases?: PlacedDatabase[]; shards: PlacedShard[]; problems: Array<{text: string; remedy: string}>};
}

interface PlacedMember {
  member: string;
  server: string;
  zone: string;
  reachable: boolean;
  leaving: boolean;
  bytes?: number;
  replicas: number;
}

interface PlacedDatabase {
  name: string;
  address: string;
  available: boolean;
  bytes?: number;
  shards: number[];
}

interface PlacedShard {
  shard: number;
  replicas: string[];
  bytes?: number;
  moves: ReplicaMove[];
}

interface ReplicaMove {
  from: string;
  to: string;
  phase: 'WAITING' | 'COPYING' | 'SWITCHING';
  copiedBytes: number;
  idleMs: number;
  stalled: boolean;
}

interface Replica {
  member: string;
  server: string;
  role: 'LEADER' | 'FOLLOWER' | 'JOINING' | 'STANDBY' | 'UNKNOWN';
  connected: boolean;
  behindBytes?: number;
  behindMs?: number;
  witness: boolean;
}

type TransactionState = 'HELD' | 'PARKED' | 'COMMITTED' | 'ROLLED_BACK';
type Decision = 'COMMIT' | 'ROLLBACK';

interface Transaction {
  broker?: string;
  topics?: string[];
  handle: string;
  state: TransactionState;
  producerGroup: string;
  key: string;
  keys?: string[];
  topic: string;
  queue?: number;
  offset?: number;
  heldAt?: string;
  attempts?: number;
  deliverAt?: string;
  open?: {sender: string; nextCheckAt?: string; lastAsked?: string; lastAskedAt?: string; parked?: string};
  decided?: {decision: Decision; by: string; identity: string; reason: string; at: string};
}

interface TransactionEvent {
  auditOffset: number;
  event: string;
  at: string;
  handle: string;
  producerGroup: string;
  by: string;
  identity: string;
  reason: string;
  decision?: Decision;
  recorded?: Decision;
  requested?: Decision;
}

interface Proposal {
  handle: string;
  decision: Decision;
  operator: string;
  reason: string;
  at: string;
  until: string;
}

interface HeldMessage {
  sequence: number;
  topic: string;
  queue: number;
  deliverAt?: string;
  hidden?: boolean;
  keys?: string[];
  tags?: string;
  properties?: Record<string, string>;
  bodyBytes?: number;
  preview?: Preview;
}

interface ManyTransactions {
  count: number;
  kinds?: Array<{
    producerGroup: string; topic: string; state: TransactionState; count: number; oldestAt: string; newestAt: string}>;
  handles?: string[];
  complete: boolean;
}

interface TransactionAnswer {
  broker?: string;
  transaction: Transaction;
  messages?: HeldMessage[];
  events: TransactionEvent[];
  eventsComplete: boolean;
  proposal?: Proposal | null;
  blockedBy?: Blocker;
  blocking?: Blocker;
}

interface Blocker {
  handle: string;
  key: string;
  producerGroup: string;
  state: TransactionState;
  waiting: number;
  since: string;
}

interface Topic {
  name: string;
  readQueues: number;
  writeQueues: number;
  readable: boolean;
  writable: boolean;
  ordered: boolean;
  attributes: Record<string, string>;
  messages?: number;
  usage?: {sizeBytes?: number, inPerSecond: number, outPerSecond: number};
  consumerGroups?: string[];
  note?: string;
  retention?: Retention;
}

interface Retention {
  maxAge: string;
  defaultAge: boolean;
  maxSize?: string;
  compact: boolean;
  compactionKey?: string;
  compactionLag?: string;
  tombstoneRetention?: string;
  ignored: string[];
}

interface RetentionLoss {
  needsConfirmation: boolean;
  messages: number;
  unread: number;
  unreadByGroup: Record<string, number>;
  oldestRemaining?: string;
  estimated: boolean;
  compaction?: {examined: number; superseded: number; withoutKey: number; complete: boolean};
}

interface TopicAnswer {
  topic: Topic;
  sizeBytes?: number;
  messages: number;
  queues: Array<{broker?: string; queue: number; minOffset: number; maxOffset: number; messages: number}>;
  inPerSecond?: number;
  readers?: TopicReader[];
}

interface TopicReader {
  group: string;
  members: number;
  lag?: number;
  lagMs?: number;
  cause: Cause;
  outPerSecond?: number;
}

type Cause = 'NONE' | 'NO_MEMBER' | 'FAILING' | 'SLOW' | 'BLOCKED' | 'PAUSED' | 'DEPENDENCY_DOWN';

interface Group {
  name: string;
  members: string[];
  active?: boolean;
  lag: number;
  lagMs?: number;
  waitingForRetry?: number;
  cause?: Cause;
}

interface GroupAnswer extends Group {
  resizeWaits?: Array<{topic: string; reason: string; shards: number[]; remaining: number}>;
  sharedClientIds?: string[];
  streamApplication?: boolean;
  consumers?: Array<{
    clientId: string;
    address: string;
    version?: string;
    language?: string;
    subscriptions: Array<{topic: string; expression: string}>;
  }>;
  queues: GroupQueue[];
  active?: boolean;
  pausedAt?: string;
  outage?: {since: string; exceptionClass: string; exceptionMessage: string};
  waitingKeys?: WaitingKeyCounts;
  settings?: GroupSettings;
  missingBrokers?: string[];
}

interface WaitingKeyCounts {
  keys: number;
  blocked: number;
  messages: number;
  failures: number;
}

interface WaitingKey {
  key?: string;
  topic: string;
  queue: number;
  offset: number;
  broker?: string;
  cause: 'RUNNING' | 'FAILED' | 'RETURNED' | 'DEAD' | 'RESENT' | 'RESIZE' | 'READY';
  blocked: boolean;
  waiting: number;
  failures: number;
  ageMs?: number;
  retryAt?: string;
  exceptionClass?: string;
  exceptionMessage?: string;
  letter?: {queue: number; offset: number};
}

interface GroupSettings {
  version?: string;
  maxRetries: number;
  retryDelaysMs: number[];
  attributes?: Record<string, string>;
  keepUnfinished?: boolean;
  startFrom?: string;
  ordered: boolean;
}

interface GroupQueue {
  topic: string;
  queue: number;
  broker?: string;
  committed: number;
  maxOffset: number;
  lag: number;
  lagMs?: number;
  inFlight: number;
  retrying: number;
  owner?: string;
  blockedBy?: {offset: number; failures: number};
}

interface Client {
  user?: string;
  clientId: string;
  address: string;
  version?: string;
  language?: string;
  producerGroups: string[];
  consumerGroups: Array<{group: string; topics: string[]}>;
}

interface Preview {
  masked?: 'FIELDS' | 'NOT_JSON' | 'NO_PERMISSION';
  kind: 'JSON' | 'XML' | 'TEXT' | 'HEX';
  text: string;
  cut: boolean;
  packed?: string;
}

interface MessagePage {
  missingBrokers?: string[];
  messages: Message[];
  nextCursor?: string;
  scanned?: number;
  remaining?: number;
  backTo?: string;
  note?: string;
}

interface Message {
  broker?: string;
  topic: string;
  queue: number;
  offset: number;
  uniqueId: string;
  tags: string;
  keys: string[];
  bornAt: string;
  bornHost: string;
  storedAt: string;
  reconsumeTimes: number;
  properties?: Record<string, string>;
  bodyBytes: number;
  preview?: Preview;
}

interface Lookup {
  matches: LookupMatch[];
  cancellations?: LookupMatch[];
  sagas?: LookupSaga[];
  leftOut?: string;
  more: boolean;
  notSearched: Array<{place: string; detail: string; brokers: string[]}>;
}

interface LookupSaga extends Omit<Saga, 'steps'> {
  broker: string;
  steps: Array<{name: string; state: string; failures: number; reason?: string}>;
  notes: SagaNote[];
}

interface LookupMatch {
  state: string;
  broker: string;
  topic: string;
  uniqueId: string;
  keys: string[];
  at: string;
  detail?: string;
  stored?: {queue: number; offset: number; history: Life};
  transaction?: {handle: string; producerGroup: string; decidedAt?: string; blockedBy?: string};
  delayed?: {id: string; dueAt: string; cancelledAt?: string};
  outbox?: {source: string};
}

interface Life {
  steps: Array<{at: string; what: string; group?: string; attempt?: number; detail?: string}>;
  groups: Array<{group: string; state: string; attempts: number; handledBy?: string}>;
  incomplete?: boolean;
}

interface ExceptionCount {
  pattern: string;
  exceptionClass?: string;
  exceptionMessage?: string;
  messages: number;
}

interface DeadLetter {
  broker?: string;
  queue: number;
  offset: number;
  topic: string;
  uniqueId: string;
  keys: string[];
  tag: string;
  diedAt: string;
  attempts: number;
  reason?: string;
  bodyBytes: number;
  preview: Preview;
  exceptionClass?: string;
  exceptionMessage?: string;
  resentAt?: string;
  handling?: 'PENDING' | 'DONE';
  resentBy?: string;
}

interface DelayedMessage {
  broker?: string;
  id: string;
  topic: string;
  uniqueId: string;
  keys: string[];
  heldAt?: string;
  dueAt: string;
}

interface User {
  version: string;
  name: string;
  type: 'SUPER' | 'NORMAL';
  builtIn?: boolean;
  enabled: boolean;
  roles: Role[];
}

interface PermissionList {
  permissions: Array<{subject: string; entries: RightsEntry[]; defaults?: RightsEntry[]; version: string}>;
}

interface RightsEntry {
  resource: string;
  actions: string[];
  decision: 'ALLOW' | 'DENY';
  addresses?: string[];
}

interface AuditEntry {
  broker?: string;
  at: string;
  user: string;
  from?: string;
  action: string;
  subject: string;
  changes?: Array<{field: string, before?: string, after?: string}>;
  reason?: string;
}

/** An answer of the API on a page. */
interface Answer<T> {
  data?: T;
  error?: import('../main/resources/console/app/api.js').ApiError;
  loading: boolean;
  reload: () => void;
}

/** What a change would do. */
interface Foreseen<T> {
  data?: T;
  error?: import('../main/resources/console/app/api.js').ApiError;
  again: () => void;
}

/** A list of the API that comes in pages, on a page. */
interface Listing<T> {
  /** Why the server has omitted rows, or has not searched them. */
  leftOut?: string;
  rows?: T[];
  error?: import('../main/resources/console/app/api.js').ApiError;
  loading: boolean;
  total?: number;
  isIncomplete?: boolean;
  scanned?: number;
  backTo?: string;
  next?: string;
  more: () => void;
  reload: () => void;
}

interface SagaStep {
  name: string;
  stage: number;
  pivot: boolean;
  pending?: boolean;
  state: string;
  failures: number;
  command?: string;
  answer?: string;
  hidden?: boolean;
}

interface StreamSummary {
  name: string;
  state: string;
  instances: string[];
  lag: number;
  lagMs?: number;
  watermarkAgeMs?: number;
  events: number;
  late: number;
  failed: number;
  stateRows: number;
  homes: string[];
}

interface Job {
  name: string;
  state: string;
  error?: string;
  version: number;
  owner: string;
  appliedAt: string;
  script: string;
  inputs: string[];
  outputs: string[];
  lag: number;
  failed: number;
  late: number;
  unmatched: number;
  deadLetters?: number;
  missingTopics: string[];
  defects: string[];
  deliveries: Array<{table: string; destination: string; group: string; lag: number; error?: string; lastRejection?: string}>;
}

interface JobChangeResult {
  version: number;
  changed: boolean;
  contentVersion?: string;
  keptState: string[];
  newState: string[];
  droppedState: string[];
  unboundedState: string[];
  waiting: number;
  unfinished: number;
  warnings: string[];
}

interface TrialRow {
  table: string;
  values: Record<string, string | null>;
  incomplete: boolean;
}

interface TrialStatistics {
  read: number;
  filtered: number;
  failed: number;
  late: number;
  waiting: number;
  errors: string[];
}

interface StreamList {
  applications: StreamSummary[];
  silent: Array<{broker: string; detail: string}>;
}

interface StreamTask {
  name: string;
  broker: string;
  lag: number;
  lagMs?: number;
  progress?: {
    owner?: string;
    watermark?: string;
    watermarkAgeMs?: number;
    events: number;
    late: number;
    failed: number;
    parked?: {step: string; origin: string; cause: string; at: string};
  };
}

interface StreamAnswer {
  application: StreamSummary;
  missingInputs: string[];
  drawing: string;
  shares: Array<{broker: string; stateRows: number; maxStateRows: number; stateBytes: number; maxStateBytes: number; refusal?: string; stall?: string}>;
  tasks: StreamTask[];
  silent: StreamList['silent'];
}

interface Saga {
  id: string;
  saga: string;
  key: string;
  status: string;
  startedAt: string;
  cause?: string;
  steps: SagaStep[];
}

interface SagaNote {
  at: string;
  event: string;
  step?: string;
  text?: string;
}

interface SagaWish {
  wish: string;
  step?: string;
  answer?: string;
}

interface SagaProposal extends SagaWish {
  operator: string;
  reason: string;
  until: string;
}

interface SagaAnswer {
  saga: Saga;
  notes: SagaNote[];
  proposal?: SagaProposal;
  unserved?: string[];
}

interface Quota {
  type: 'user' | 'topic';
  name: string;
  exists: boolean;
  limits: Record<string, number | undefined>;
  version: string;
}

interface QuotaUsage {
  type: 'user' | 'topic';
  name: string;
  quota: string;
  limit: number;
  current: number;
  delayed: number;
  refused: number;
  broker?: string;
}

interface Outbox {
  source: string;
  description: string;
  holder: string;
  epoch: number;
  user: string;
  waitingRows: number;
  oldestAgeMs: number;
  rejectedRows: number;
  error: string;
  reportedAt: string;
  problems: string[];
}

interface RejectedRowList {
  rows: Array<{messageId: string; topic: string; keys: string[]; orderingKey: string; createdAt: string; reason: string}>;
  unlisted: number;
}

interface RecoveryEvent {
  id: string;
  kind: string;
  subject: string;
  state: 'DETECTED' | 'REPAIRED' | 'NEEDS_ATTENTION' | 'CLOSED';
  noticedAt: string;
  from?: string;
  to: string;
  repaired: Record<string, number>;
  unrepaired: Array<{subject: string; from?: string; to: string; reason: string}>;
  unrepairedPeriods: number;
  unresolvedMessages: number;
  loss: 'NONE' | 'MESSAGES' | 'UNKNOWN';
  held: Record<string, number>;
  heldMessages: number;
  decided: Record<string, number>;
  uncheckedMessages: number;
  replaying: boolean;
  closed?: {at: string; user: string; reason: string};
}

interface HeldAfterRestore {
  messageId: string;
  group: string;
  topic: string;
  keys: string;
  reason: string;
  storedAt: string;
  broker: string;
  storedIn: string;
  queue: number;
  offset: number;
}

interface UnresolvedMessage {
  messageId: string;
  topic: string;
  keys: string;
  reason: string;
  storedAt?: string;
  broker: string;
  queue?: number;
  offset?: number;
}

interface SiteLink {
  site: string;
  connected: boolean;
  lastContact?: string;
  error: string;
  server: {version: string; usedBytes: number; freeBytes: number};
  inbound: number;
  outbound: number;
  oldestAgeMs: number;
  problems: Array<{code: string; text: string}>;
  queues: LinkQueue[];
}

interface LinkQueue {
  direction: 'inbound' | 'outbound';
  sourceBroker: string;
  topic: string;
  queue: number;
  position: number;
  waiting: number;
  stopReason: string;
  skippable: boolean;
}

interface Device {
  clientId: string;
  user?: string;
  connected: boolean;
  address: string;
  since: string;
  expirySeconds: number;
  filters: Array<{filter: string; qos: number}>;
  unacknowledged: number;
  behind: number;
  missed: number;
}
