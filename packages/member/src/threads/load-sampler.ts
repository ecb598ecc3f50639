// Selects a bounded number of operations per second. The gaps are random, so a periodic load cannot alias with them,
// and each sample is weighted by the inverse of its probability, so sums are unbiased.

/** Up to this rate, every operation is a sample. */
const exactPerSecond = 200;
/** Samples per second under a higher load. Each runs cold code, so it costs as much as several requests. */
const samplesPerSecond = 100;
/** In a burst, the stride doubles after this many samples in a second, and again after each `burstStep` more. */
const burstSamples = 300;
const burstStep = 100;
/** Keeps the countdown a small integer for V8. */
const gapMax = 2 ** 30 - 1;

/** The size of an operation in sampling units. Large ones are sampled more often, because they dominate byte rates. */
export const unitsOf = (bytes: number): number => 1 + (bytes >>> 10);

export class LoadSampler {
  /** Units until the next sample. */
  #gap = 1;
  /** The mean gap. */
  #stride = 1;
  /** The samples of this second, and the sum of their strides. */
  #samples = 0;
  #strides = 0;
  #isTimerSet = false;

  /** The number of operations that this one stands for; 0 if it is not sampled. */
  weigh(units: number): number {
    return (this.#gap -= units) > 0 ? 0 : this.#take(units);
  }

  #take(units: number): number {
    const probability = 1 - (1 - 1 / this.#stride) ** units;
    this.#strides += this.#stride;
    if (++this.#samples >= burstSamples && this.#samples % burstStep === 0) this.#stride *= 2;
    this.#drawGap();
    this.#retuneSoon();
    // Counts must be integers, and random rounding keeps their mean.
    return Math.floor(1 / probability + Math.random()) | 0;
  }

  #drawGap(): void {
    this.#gap = Math.min(gapMax, 1 + Math.log(1 - Math.random()) / Math.log1p(-1 / this.#stride)) | 0;
  }

  #retuneSoon(): void {
    if (this.#isTimerSet) return;
    this.#isTimerSet = true;
    setTimeout(() => this.#retune(), 1000).unref();
  }

  #retune(): void {
    this.#stride = this.#strides <= exactPerSecond ? 1 : Math.ceil(this.#strides / samplesPerSecond);
    this.#samples = this.#strides = 0;
    this.#isTimerSet = false;
    this.#drawGap();
    if (this.#stride > 1) this.#retuneSoon();
  }
}
