// Recipes for Corral and ZooKeeper: locks, queues, elections and other common uses, as functions of a client.
//
// They are not methods, so that a program loads only those that it uses, and others' recipes get the same primitives.
//
// In all public names, a noun creates a handle and sends nothing, and a verb returns a promise. `acquire` waits,
// `tryAcquire` does not, and `release` ends a hold. Options in milliseconds have no suffix.

export { lock } from './locks/lock.ts';
export type { HeldLock, Lock, LockOptions } from './locks/lock.ts';
export { lockAll } from './locks/lock-all.ts';
export type { HeldLocks } from './locks/lock-all.ts';
export { rwLock } from './locks/rw-lock.ts';
export type { HeldWrite, RwLock, RwLockOptions } from './locks/rw-lock.ts';
export { semaphore } from './locks/semaphore.ts';
export type { AcquireOptions, Semaphore, SemaphoreOptions } from './locks/semaphore.ts';
export { lease } from './locks/lease.ts';
export type { HeldLease, Lease, LeaseHolder, LeaseOptions } from './locks/lease.ts';
export { election } from './election/election.ts';
export type { Election, ElectionOptions, ElectionRunOptions, Term } from './election/election.ts';
export { barrier } from './barriers/barrier.ts';
export type { Barrier } from './barriers/barrier.ts';
export { doubleBarrier } from './barriers/double-barrier.ts';
export type { DoubleBarrier, DoubleBarrierOptions, Entered } from './barriers/double-barrier.ts';

export { counter } from './counters/counter.ts';
export type { Counter, CounterChange, CounterOptions } from './counters/counter.ts';
export type { CounterFormat } from './counters/counter.ts';
export { ids } from './counters/ids.ts';
export type { IdOptions, Ids } from './counters/ids.ts';
export { rateLimiter } from './counters/rate-limiter.ts';
export type { RateLimiter, RateLimiterInput, RateLimiterOptions } from './counters/rate-limiter.ts';
export { once } from './work/once.ts';
export type { Once, OnceOptions } from './work/once.ts';

export { queue } from './queue/queue.ts';
export type {
  ConsumeOptions,
  PeekOptions,
  Queue,
  QueueOptions,
  QueuePutOptions,
  WorkerOptions,
} from './queue/queue.ts';
export type { CancelOutcome } from './queue/cancel.ts';
export type { FoundItem } from './queue/find.ts';
export type { DeadLetter } from './queue/dead-letters.ts';
export type { WaitingItem } from './queue/peek.ts';
export type { Message, NackOptions } from './queue/message.ts';

export { persistentNode } from './nodes/persistent-node.ts';
export type { PersistentNode, PersistentNodeOptions } from './nodes/persistent-node.ts';
export { persistentTtlNode } from './nodes/persistent-ttl-node.ts';
export type { PersistentTtlNode, PersistentTtlNodeOptions } from './nodes/persistent-ttl-node.ts';
export { group } from './discovery/group.ts';
export type { Group, GroupChange, GroupMember, GroupOptions } from './discovery/group.ts';
export { services } from './discovery/services.ts';
export type { InstanceInput, Registration, Services } from './discovery/services.ts';
export type { PickStrategy, ServiceView } from './discovery/service-view.ts';
export type { ProviderFilter } from './discovery/dubbo.ts';
export type { PayloadCodec, ServiceInstance } from './discovery/instance.ts';
export { partitions } from './work/partitioner.ts';
export type { Assignment, PartitionOptions, Partitions } from './work/partitioner.ts';
export type { Partition, PartitionRunOptions } from './work/partition-tasks.ts';

export { treeCache } from './caches/tree-cache.ts';
export type { TreeCache } from './caches/tree-cache.ts';
export type { CacheOptions } from './caches/tree-reader.ts';
export type { CacheChange } from './caches/tree-copy.ts';
export type { CachedNode } from './caches/reading.ts';
export { openConfig } from './caches/config.ts';
export type { Config, ConfigOptions } from './caches/config.ts';
export { openConfigSet } from './caches/config-set.ts';
export type { ConfigPart, ConfigParts, ConfigSet, ConfigSetOptions, ConfigValues } from './caches/config-set.ts';
export { migrate, step } from './work/migrations.ts';
export type { MigrateOptions, Migration, MigrationStep, StepBuilder } from './work/migrations.ts';

// Types shared by locks, semaphores and elections, and common options.
export type { Hold, HoldOptions, HoldState } from './kernel/hold.ts';
export type { Contender, IdentityOptions } from './kernel/identity.ts';
export type { LineOptions } from './kernel/wait-queue.ts';
export type { NodeNames } from './kernel/names.ts';
export type { AclOption, CallSignal } from './kernel/parents.ts';
export type { LoopOptions } from './kernel/timeouts.ts';
export type { RunOptions } from './kernel/stop.ts';
export type { RetryOptions } from './kernel/backoff.ts';
export { setAsyncStorage } from './kernel/reentrancy.ts';
export type { AsyncStorage } from './kernel/reentrancy.ts';

// Errors: an operation that a server refused fails with the client's ZkError instead.
export {
  AmbiguousError,
  ConflictError,
  DeadlockError,
  LostError,
  QueueFullError,
  RecipeError,
} from './kernel/errors.ts';
export type { LossReason, RecipeErrorCode } from './kernel/errors.ts';
