/* global uPlot */
'use strict';
/* The charts of a page. They share one view, which the address keeps. The node sends only the range that is shown. */
(() => {
  const form = document.getElementById('chart-view');
  if (!form) return;
  const HEIGHT = 230;
  const TABLE_ROWS = 40;
  const MAX_DOTTED_POINTS = 40;
  const LIVE_INTERVAL_MS = 1000;
  const DEFAULTS = { x: 'step', smooth: '0', log: '', from: '', to: '', hide: '', highlight: '' };
  const words = form.dataset;
  const status = document.getElementById('chart-status');
  const colour = (name, element = form) => getComputedStyle(element).getPropertyValue(name).trim();
  const fill = (template, value) => template.replace('{0}', value);

  /* ---- the view */

  const number = (text) => (text && text.trim() && Number.isFinite(Number(text)) ? Number(text) : null);
  const ids = (text) => (text ?? '').split(',').filter(Boolean);
  const readView = () => {
    const query = new URLSearchParams(location.search);
    const [from, to] = [number(query.get('from')), number(query.get('to'))];
    const ordered = from === null || to === null || from < to;
    return {
      x: ['tokens', 'seconds'].includes(query.get('x')) ? query.get('x') : 'step',
      smooth: Math.min(0.99, Math.max(0, number(query.get('smooth')) ?? 0)),
      log: query.get('log') === '1',
      from: ordered ? from : null,
      to: ordered ? to : null,
      hide: ids(query.get('hide')),
      highlight: ids(query.get('highlight')),
    };
  };
  let view = readView();
  const showToggles = () => {
    for (const button of document.querySelectorAll('#legend .toggles button')) {
      button.setAttribute('aria-pressed', view[button.name].includes(button.closest('li').dataset.row));
    }
  };
  const showView = () => {
    view = readView();
    showToggles();
    for (const name of ['x', 'smooth', 'from', 'to']) form.elements[name].value = view[name] ?? '';
    form.elements.log.checked = view.log;
    form.elements.whole.disabled = view.from === null && view.to === null;
  };
  /* The browser's Back button undoes a zoom. */
  const changeView = (changes) => {
    const url = new URL(location.href);
    for (const [name, value] of Object.entries(changes)) {
      if (String(value) === DEFAULTS[name]) url.searchParams.delete(name);
      else url.searchParams.set(name, value);
    }
    history['from' in changes || 'to' in changes ? 'pushState' : 'replaceState'](null, '', url);
    dispatchEvent(new Event('steel:view'));
  };

  /* ---- numbers */

  const short = (value, digits) => {
    if (value === null) return '–';
    const size = Math.abs(value);
    const rounded = Number(value.toPrecision(digits));
    return size !== 0 && (size < 1e-3 || size >= 1e7) ? rounded.toExponential() : String(rounded);
  };
  const duration = (seconds) => {
    const pad = (part) => String(Math.floor(part)).padStart(2, '0');
    if (seconds < 60) return short(seconds, 3) + ' s';
    return `${Math.floor(seconds / 3600)}:${pad((seconds / 60) % 60)}:${pad(seconds % 60)}`;
  };
  const counted = (value) => value.toLocaleString('en', { maximumFractionDigits: 0 }).replaceAll(',', '\u202f');
  const xLabels = (ticks) => {
    if (view.x === 'seconds') return ticks.map(duration);
    const step = ticks.length > 1 ? ticks[1] - ticks[0] : 1;
    const compact = { notation: 'compact', maximumSignificantDigits: 8 };
    return ticks.map((tick) => (step >= 1e5 ? tick.toLocaleString('en', compact) : counted(tick)));
  };
  const WHOLE_STEPS = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map((factor) => factor * 10 ** power)).flat();
  const TIME_STEPS = [0.01, 0.1, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, ...WHOLE_STEPS.map((hours) => 3600 * hours)];

  /* An exponential moving average without the bias towards zero at its start. */
  const smoothed = (values) => {
    let sum = 0;
    let weight = 0;
    return values.map((value) => {
      if (value === null) return null;
      sum = view.smooth * sum + (1 - view.smooth) * value;
      weight = view.smooth * weight + (1 - view.smooth);
      return sum / weight;
    });
  };
  /* The logarithm is taken here, so that the library never sees a value that its scale cannot have. */
  const height = (value) => {
    if (value === null || (view.log && value <= 0)) return null;
    return view.log ? Math.log10(value) : Math.max(-1e300, Math.min(1e300, value));
  };
  const roundTicks = (low, high) => {
    const rough = (high - low) / 5;
    const unit = 10 ** Math.floor(Math.log10(rough));
    const step = unit * ([1, 2, 5].find((factor) => factor * unit >= rough) ?? 10);
    return Array.from({ length: 7 }, (_, i) => (Math.ceil(low / step) + i) * step).filter((tick) => tick <= high);
  };
  const yTicks = (low, high) => {
    if (!view.log) return roundTicks(low, high);
    if (high - low < 0.8) return roundTicks(10 ** low, 10 ** high).map(Math.log10);
    if (high - low > 3) return roundTicks(low, high).filter(Number.isInteger);
    const decades = [0, 1, 2, 3].map((i) => Math.floor(low) + i);
    const ticks = decades.flatMap((decade) => [1, 2, 5].map((factor) => decade + Math.log10(factor)));
    return ticks.filter((tick) => tick >= low && tick <= high);
  };
  const yRange = (_plot, low, high) => {
    if (low === null) return [0, 1];
    const margin = high - low > 1e-6 * Math.abs(high) ? 0.05 * (high - low) : 0.1 * Math.abs(high) || 1;
    return [low - margin, high + margin];
  };
  const nearest = (sorted, wanted) => {
    const after = sorted.findIndex((value) => value >= wanted);
    if (after < 0) return sorted.length - 1;
    return after > 0 && wanted - sorted[after - 1] < sorted[after] - wanted ? after - 1 : after;
  };

  /* ---- one chart */

  /* Each run has its legend entry and its curves by metric. */
  let runs = [];
  let extent = [0, 1];
  const charts = new Map();
  const shownRuns = () => runs.filter((run) => runs.length === 1 || !view.hide.includes(run.id));
  const isHighlighted = (run) => runs.length > 1 && view.highlight.includes(run.id);
  /* A chart's metric, and then its counterpart on the validation data if there is one. */
  const metricsOf = (figure) => [figure.dataset.chart, figure.dataset.validation].filter(Boolean);
  /* Highlighted runs come last, so that they are drawn on top. */
  const curvesOf = (figure) => shownRuns()
    .sort((a, b) => isHighlighted(a) - isHighlighted(b))
    .flatMap((run) => metricsOf(figure).map((name, i) => ({ run, validation: i > 0, ...run.curves[name] })))
    .filter((curve) => curve.x?.length);
  /* An average over few points, or over points that are many steps apart, would lag far behind them. */
  const isSparse = (figure, curve) => curve.validation || 'sparse' in figure.dataset || curve.x.length <= MAX_DOTTED_POINTS;

  const showReadout = (figure, plot) => {
    const readout = figure.querySelector('.readout');
    readout.replaceChildren();
    if (!(plot.cursor.left >= 0)) return;
    const x = plot.posToVal(plot.cursor.left, 'x');
    readout.classList.toggle('left', plot.cursor.left > plot.over.clientWidth / 2);
    const lines = new Map();
    for (const curve of charts.get(figure).curves) {
      const i = nearest(curve.x, x);
      /* Several runs leave no room for both values. Their validation has its own chart, whose readout follows this one. */
      if (lines.has(curve.run) && runs.length > 1) continue;
      if (!lines.has(curve.run)) {
        lines.set(curve.run, readout.appendChild(document.createElement('div')));
        readout.lastChild.classList.toggle('highlighted', isHighlighted(curve.run));
        if (runs.length > 1) readout.lastChild.append(curve.run.entry.querySelector('.swatch').cloneNode(), curve.run.label);
      }
      const line = lines.get(curve.run);
      if (line.hasChildNodes()) line.append(' · ');
      const smooth = curve.smooth ? ` (${fill(words.smoothed, short(curve.smooth[i], 6))})` : '';
      const [step, value] = [fill(words.step, counted(curve.step[i])), short(curve.value[i], 6)];
      line.append(curve.validation ? `${words.validation}: ${value} (${step})` : `${step}: ${value}${smooth}`);
    }
  };

  /* Dashed lines mark recoveries. Ticks at the top mark the values that cannot be drawn. */
  const drawMarks = (figure, plot) => {
    const { ctx, bbox } = plot;
    const line = (x, length, stroke, dash) => {
      const left = plot.valToPos(x, 'x', true);
      if (left < bbox.left || left > bbox.left + bbox.width) return;
      ctx.save();
      Object.assign(ctx, { strokeStyle: stroke, lineWidth: (dash.length ? 1 : 2) * uPlot.pxRatio });
      ctx.setLineDash(dash.map((part) => part * uPlot.pxRatio));
      ctx.beginPath();
      ctx.moveTo(left, bbox.top);
      ctx.lineTo(left, bbox.top + length);
      ctx.stroke();
      ctx.restore();
    };
    const [mark, bad] = [colour('--mark'), colour('--bad')];
    for (const curve of charts.get(figure).curves) {
      for (const step of curve.run.entry.dataset.marks?.split(',').map(Number) ?? []) {
        if (step < curve.step[0] || step > curve.step.at(-1)) continue;
        line(view.x === 'step' ? step : curve.x[nearest(curve.step, step)], bbox.height, mark, [4, 3]);
      }
      curve.value.forEach((value, i) => height(value) === null && line(curve.x[i], 8 * uPlot.pxRatio, bad, []));
    }
  };

  const zoomTo = (plot) => {
    if (plot.select.width < 5) return;
    const [from, to] = [plot.select.left, plot.select.left + plot.select.width].map((at) => plot.posToVal(at, 'x'));
    plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
    const unit = view.x === 'seconds' ? 1000 : 1;
    changeView({ from: Math.floor(from * unit) / unit, to: Math.ceil(to * unit) / unit });
  };

  /* A click on a run's loss curve opens the samples of that step. */
  const openSamples = (figure, plot) => {
    let pressedAt = 0;
    plot.over.addEventListener('mousedown', (event) => (pressedAt = event.clientX));
    plot.over.addEventListener('click', (event) => {
      const [curve] = charts.get(figure).curves;
      if (Math.abs(event.clientX - pressedAt) > 2) return;
      const step = curve.step[nearest(curve.x, plot.posToVal(event.offsetX, 'x'))];
      location.assign(`${figure.dataset.samples}?step=${step}`);
    });
  };

  /* Beside its validation, one run's curve differs in colour. The curves of several runs are fainter instead. */
  const seriesOf = (figure, curve) => {
    const stroke = curve.validation && runs.length === 1 ? colour('--good') : colour('--curve', curve.run.entry.querySelector('.swatch'));
    const dash = 'doubtful' in curve.run.entry.dataset ? [6 * uPlot.pxRatio, 4 * uPlot.pxRatio] : undefined;
    const dot = curve.validation ? { size: 7, width: 1.6, fill: colour('--panel') } : { size: 5, fill: stroke };
    const points = { show: curve.x.length <= MAX_DOTTED_POINTS, ...dot };
    const faint = runs.length > 1 && figure.dataset.validation && !curve.validation;
    const dimmed = !isHighlighted(curve.run) && shownRuns().some(isHighlighted);
    const alpha = (faint ? 0.45 : 1) * (dimmed ? 0.25 : 1);
    const width = (curve.validation ? 2.2 : 1.6) + (isHighlighted(curve.run) ? 0.8 : 0);
    const line = { stroke, width, alpha, dash, points };
    return curve.smooth ? [{ ...line, width: 1, alpha: 0.3 * alpha }, line] : [line];
  };

  const createPlot = (figure, series, data) => {
    const holder = figure.querySelector('.plot');
    const axis = { stroke: colour('--soft'), grid: { stroke: colour('--line'), width: 1 }, ticks: { show: false } };
    const plot = new uPlot({
      width: holder.clientWidth,
      height: HEIGHT,
      padding: [10, 30, 0, 0],
      legend: { show: false },
      cursor: {
        y: false,
        points: { show: false },
        drag: { setScale: false, dist: 5 },
        bind: { dblclick: () => null },
        sync: { key: 'charts', filters: { pub: (type) => type === 'mousemove' } },
      },
      scales: { x: { time: false, range: () => extent }, y: { range: yRange } },
      axes: [
        { ...axis, size: 30, space: 80, incrs: () => (view.x === 'seconds' ? TIME_STEPS : WHOLE_STEPS), values: (_, ticks) => xLabels(ticks) },
        {
          ...axis,
          size: 68,
          /* The library hides an axis for which it finds no increment. The ticks do not depend on it. */
          incrs: [10],
          space: 0,
          splits: (_plot, _axis, low, high) => yTicks(low, high),
          values: (_, ticks) => ticks.map((tick) => short(view.log ? 10 ** tick : tick, 7)),
        },
      ],
      series: [{}, ...series],
      hooks: {
        setCursor: [(self) => showReadout(figure, self)],
        setSelect: [zoomTo],
        draw: [(self) => drawMarks(figure, self)],
      },
    }, data, holder);
    if (figure.dataset.samples) openSamples(figure, plot);
    return plot;
  };

  /* Each row is a sample of the points, or one of their two extremes. */
  const showTable = (figure) => {
    const details = figure.parentElement.querySelector('details');
    if (!details.open) return;
    const body = details.querySelector('tbody');
    const headings = [...details.querySelectorAll('thead th')].map((heading) => heading.textContent);
    body.replaceChildren();
    for (const curve of charts.get(figure)?.curves.filter(({ validation }) => !validation) ?? []) {
      const stride = Math.ceil(curve.x.length / TABLE_ROWS);
      const finite = curve.value.filter((value) => value !== null);
      const extremes = [Math.min(...finite), Math.max(...finite), null].map((value) => curve.value.indexOf(value));
      for (let i = curve.x.length - 1; i >= 0; i--) {
        if ((curve.x.length - 1 - i) % stride && !extremes.includes(i)) continue;
        const row = body.insertRow();
        [counted(curve.step[i]), short(curve.value[i], 6), curve.run.label].slice(0, headings.length).forEach((text, column) => {
          const cell = Object.assign(row.insertCell(), { textContent: text, className: column < 2 ? 'n' : '' });
          cell.dataset.label = headings[column];
        });
      }
    }
  };

  const draw = (figure) => {
    const chart = charts.get(figure) ?? charts.set(figure, {}).get(figure);
    chart.curves = curvesOf(figure);
    for (const curve of chart.curves) curve.smooth = view.smooth && !isSparse(figure, curve) ? smoothed(curve.mean) : null;
    const series = chart.curves.flatMap((curve) => seriesOf(figure, curve));
    const shape = JSON.stringify(series);
    if (shape !== chart.shape) {
      chart.plot?.destroy();
      Object.assign(chart, { plot: null, shape });
    }
    const undrawn = chart.curves.some((curve) => curve.value.some((value) => height(value) === null));
    const unsmoothed = view.smooth && chart.curves.some((curve) => !curve.smooth);
    const remark = [undrawn && words[view.log ? 'notPositive' : 'notFinite'], unsmoothed && words.sparse].filter(Boolean).join(' ');
    const empty = runs.length && !shownRuns().length ? words.allHidden : words.none;
    figure.querySelector('.remark').textContent = series.length ? remark : empty;
    showTable(figure);
    if (!series.length) return;
    const lines = chart.curves.map((curve) => [curve.x, ...[curve.value, curve.smooth].filter(Boolean).map((values) => values.map(height))]);
    const data = uPlot.join(lines);
    if (chart.plot) chart.plot.setData(data);
    else chart.plot = createPlot(figure, series, data);
  };

  /* ---- all charts */

  const shownFigures = () => [...document.querySelectorAll('figure[data-chart]')].filter((figure) => !figure.closest('details:not([open])'));
  const drawAll = () => {
    for (const [figure, chart] of charts) {
      if (figure.isConnected) continue;
      chart.plot?.destroy();
      charts.delete(figure);
    }
    const curves = shownRuns().flatMap((run) => Object.values(run.curves)).filter((curve) => curve.x.length);
    const from = view.from ?? Math.min(...curves.map((curve) => curve.x[0]));
    const to = view.to ?? Math.max(...curves.map((curve) => curve.x.at(-1)));
    extent = [from, Math.max(to, from + (to > from ? 0 : 1))];
    shownFigures().forEach(draw);
  };

  /* Responses by address. A run that has made no step is not fetched again. */
  let responses = new Map();
  let requested = '';
  let loading = null;
  let loadedAt = 0;
  const load = async () => {
    const names = [...new Set(shownFigures().flatMap(metricsOf))];
    const query = new URLSearchParams({ x: view.x, names: names.join(','), intervals: 400 });
    for (const bound of ['from', 'to']) if (view[bound] !== null) query.set(bound, view[bound]);
    const entries = names.length ? [...document.querySelectorAll('#legend li')] : [];
    const urls = entries.map(({ dataset }) => `/api/v1/jobs/${dataset.row}/curves?${query}#${dataset.version}`);
    if (urls.join() === requested) return;
    requested = urls.join();
    loading?.abort();
    const own = (loading = new AbortController());
    try {
      const bodies = await Promise.all(urls.map(async (url) => {
        if (responses.has(url)) return responses.get(url);
        const response = await fetch(url, { signal: own.signal });
        if (!response.ok) throw new Error((await response.json()).detail);
        return response.json();
      }));
      if (own.signal.aborted) return;
      responses = new Map(urls.map((url, i) => [url, bodies[i]]));
      runs = entries.map((entry, i) => ({ entry, id: entry.dataset.row, label: entry.dataset.label, curves: bodies[i].curves }));
      drawAll();
      const steps = Math.max(1, ...bodies.map((body) => body.steps_per_interval));
      status.textContent = steps > 1 ? fill(words.coarse, counted(steps)) : words.exact;
    } catch (failure) {
      if (own.signal.aborted) return;
      requested = '';
      status.textContent = fill(words.failed, failure.message);
    } finally {
      if (loading === own) loading = null;
      loadedAt = Date.now();
    }
  };

  /* A live page changes more often than its charts need to, and must not cancel a slow request. */
  let liveTimer = 0;
  const loadSoon = () => {
    clearTimeout(liveTimer);
    const wait = loading ? LIVE_INTERVAL_MS : loadedAt + LIVE_INTERVAL_MS - Date.now();
    if (wait > 0) liveTimer = setTimeout(loadSoon, wait);
    else load();
  };

  addEventListener('steel:view', () => {
    const before = view;
    showView();
    if (['x', 'from', 'to'].every((name) => before[name] === view[name])) drawAll();
    load();
  });
  addEventListener('steel:patched', showToggles);
  addEventListener('steel:patched', loadSoon);
  document.getElementById('legend').addEventListener('click', ({ target }) => {
    if (!target.matches('.toggles button')) return;
    const chosen = new Set(view[target.name]);
    const id = target.closest('li').dataset.row;
    if (!chosen.delete(id)) chosen.add(id);
    changeView({ [target.name]: [...chosen].join(',') });
  });
  form.addEventListener('submit', (event) => event.preventDefault());
  form.elements.x.addEventListener('change', ({ target }) => changeView({ x: target.value, from: '', to: '' }));
  form.elements.log.addEventListener('change', ({ target }) => changeView({ log: target.checked ? '1' : '' }));
  form.elements.smooth.addEventListener('input', ({ target }) => changeView({ smooth: target.value }));
  form.elements.whole.addEventListener('click', () => changeView({ from: '', to: '' }));
  for (const bound of ['from', 'to']) {
    form.elements[bound].addEventListener('change', ({ target }) => changeView({ [bound]: target.value }));
  }
  document.addEventListener('toggle', ({ target }) => {
    const figure = target.parentElement.querySelector(':scope > figure[data-chart]');
    if (figure) showTable(figure);
    else load();
  }, true);
  addEventListener('resize', () => charts.forEach(({ plot }, figure) => {
    if (figure.clientWidth) plot?.setSize({ width: figure.clientWidth, height: HEIGHT });
  }));
  matchMedia('(prefers-color-scheme:dark)').addEventListener('change', drawAll);
  showView();
  load();
})();
