'use strict';
(() => {
  const TOKEN = 'steel-token';
  const body = document.body;

  /* Signing in: a token in the address's fragment or of this tab's session signs in by itself, once. */
  const login = document.getElementById('login');
  if (login) {
    const field = document.getElementById('token');
    if (field.hasAttribute('data-refused')) sessionStorage.removeItem(TOKEN);
    const given = new URLSearchParams(location.hash.slice(1)).get('token') || sessionStorage.getItem(TOKEN);
    if (location.hash) history.replaceState(null, '', location.pathname + location.search);
    login.addEventListener('submit', () => sessionStorage.setItem(TOKEN, field.value.trim()));
    if (given) {
      field.value = given;
      login.requestSubmit();
    } else {
      field.focus();
    }
    return;
  }
  if (body.dataset.live !== 'on') return;

  /* Ages: the server gives moments, the page counts. */
  const relative = new Intl.RelativeTimeFormat(document.documentElement.lang, { numeric: 'always', style: 'short' });
  const age = (ms) => {
    const s = Math.round(ms / 1000);
    if (s < 1) return body.dataset.now;
    if (s < 90) return relative.format(-s, 'second');
    if (s < 5400) return relative.format(-Math.round(s / 60), 'minute');
    if (s < 129600) return relative.format(-Math.round(s / 3600), 'hour');
    return relative.format(-Math.round(s / 86400), 'day');
  };
  const showAges = () => {
    const now = Date.now();
    for (const time of document.querySelectorAll('time[data-age]')) {
      if (!time.dateTime) continue;
      const text = age(now - Date.parse(time.dateTime));
      if (time.textContent !== text) time.textContent = text;
    }
  };

  /* On a narrow screen a cell stands alone: it needs the heading of its column. */
  const label = (root) => {
    for (const table of root.querySelectorAll('table')) {
      const heads = [...table.querySelectorAll('thead th')].map((h) => h.textContent);
      for (const row of table.tBodies[0]?.rows || []) {
        [...row.cells].forEach((cell, i) => cell.dataset.label = heads[i] || '');
      }
    }
  };

  /* What somebody types stays until he has left the field. */
  const typing = (section) => section.contains(document.activeElement) && document.activeElement.matches('input,select');

  /* The page fetches itself again and touches only what the server renders differently: a press of a button, a selection and
     what is folded open outlive it, and a large page costs little. Ages, answers and charts are the page's own. A button is
     known by what it does: one that does something else never takes its place under a finger. */
  const OWN = 'time[data-age],.answer,[data-own]';
  const KEPT = ['open', 'disabled'];
  const key = (button) => button.dataset.method + button.dataset.call + (button.dataset.body || '');
  const nameOf = (node) => node.dataset?.row || node.id || (node.dataset?.call ? key(node) : '');
  const alike = (old, next) => old.nodeName === next.nodeName && nameOf(old) === nameOf(next);
  const dress = (old, next) => {
    for (const { name, value } of next.attributes) {
      if (old.getAttribute(name) === value) continue;
      old.setAttribute(name, value);
      if (name === 'value' && old.matches('input')) old.value = value;
    }
    for (const { name } of [...old.attributes]) {
      if (!next.hasAttribute(name) && !KEPT.includes(name) && !old.matches('tr')) old.removeAttribute(name);
    }
  };
  const flash = (row) => {
    row?.classList.add('fresh');
    setTimeout(() => row?.classList.remove('fresh'), 2500);
  };
  const patch = (old, next) => {
    if (!old.matches) {
      if (old.data !== next.data) old.data = next.data;
      return;
    }
    if (old === stale || (old.matches('section') && typing(old))) return;
    if (old.matches('.badge:not(#actors *)') && old.textContent !== next.textContent) flash(old.closest('tr'));
    dress(old, next);
    if (old.matches(OWN)) return;
    const wanted = [...next.childNodes];
    const names = new Set(wanted.map(nameOf));
    wanted.forEach((child, i) => {
      while (old.childNodes[i] && !names.has(nameOf(old.childNodes[i]))) old.childNodes[i].remove();
      const place = old.childNodes[i];
      const same = place && alike(place, child) ? place : nameOf(child) && [...old.childNodes].slice(i).find((other) => alike(other, child));
      if (same) patch(same, child);
      if (same !== place || !same) old.insertBefore(same || document.adoptNode(child), place || null);
    });
    while (old.childNodes.length > wanted.length) old.lastChild.remove();
  };

  /* A screen reader hears a summary, at most every five seconds. */
  const announcer = document.getElementById('announce');
  let spoken = document.querySelector('[data-announce]')?.dataset.announce;
  let speakAt = 0;
  const speak = () => {
    const now = document.querySelector('[data-announce]')?.dataset.announce;
    if (now && now !== spoken && Date.now() >= speakAt) {
      spoken = now;
      speakAt = Date.now() + 5000;
      announcer.textContent = now;
    }
  };

  /* A node that is silent leaves old values behind: say so. */
  const SILENT_MS = 40000;
  const LOST_MS = 5000;
  const stale = document.getElementById('stale');
  let heardAt = Date.now();
  let lostAt = 0;
  const watch = () => {
    const now = Date.now();
    const silent = now - heardAt > SILENT_MS || (lostAt && now - lostAt > LOST_MS);
    if (silent && stale.hidden) stale.querySelector('time').dateTime = new Date(heardAt).toISOString();
    stale.hidden = !silent;
  };

  let fetching = false;
  let wanted = false;
  const refresh = async () => {
    if (fetching) {
      wanted = true;
      return;
    }
    fetching = true;
    wanted = false;
    try {
      const { search } = location;
      const answer = await fetch(location.pathname + search, { headers: { Accept: 'text/html' }, cache: 'no-store', signal: AbortSignal.timeout(20000) });
      if (answer.status === 401) {
        location.reload();
        return;
      }
      if (answer.ok) {
        heardAt = Date.now();
        if (stream.readyState === EventSource.OPEN) link(true);
        const next = new DOMParser().parseFromString(await answer.text(), 'text/html').getElementById('main');
        if (search !== location.search) {
          wanted = true;
          return;
        }
        label(next);
        patch(document.getElementById('main'), next);
        showAnswers();
        showAges();
        speak();
        dispatchEvent(new Event('steel:patched'));
      }
    } catch (lost) {
      link(false);
    } finally {
      fetching = false;
      setTimeout(() => wanted && refresh(), 300);
    }
  };

  const sign = document.getElementById('link');
  const word = sign.querySelector('.word');
  const link = (on) => {
    sign.classList.toggle('on', on);
    lostAt = on ? 0 : lostAt || Date.now();
    word.textContent = on ? sign.dataset.liveWord : word.dataset.wait;
  };
  const stream = new EventSource('/api/v1/events?every=500');
  stream.onopen = () => {
    link(true);
    refresh();
  };
  stream.onerror = () => link(false);
  stream.addEventListener('changed', refresh);
  addEventListener('pagehide', () => stream.close());
  /* Figures of machines are no changes: they are fetched now and then. */
  setInterval(refresh, 15000);
  setInterval(() => {
    watch();
    showAges();
    speak();
  }, 1000);
  showAges();

  /* Buttons change something: they need the token itself, not the page's cookie. What came of it stands beside them. */
  const answers = new Map();
  const showAnswers = () => {
    for (const button of document.querySelectorAll('button[data-call]')) {
      const said = answers.get(key(button));
      const place = button.parentElement.querySelector('.answer');
      place.textContent = said ? said.text : '';
      place.classList.toggle('bad', Boolean(said && said.bad));
      place.lang = said?.lang || document.documentElement.lang;
    }
  };
  const tell = (button, text, bad, lang) => {
    const said = { text, bad, lang };
    answers.set(key(button), said);
    showAnswers();
    setTimeout(() => {
      if (answers.get(key(button)) === said) answers.delete(key(button));
      showAnswers();
    }, bad ? 30000 : 5000);
  };
  /* The node's pages learn of a new job a moment after the scheduler has accepted it. */
  const openJob = async (id) => {
    while (!(await (await fetch('/api/v1/status')).json()).jobs.some((job) => job.id === id)) {
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
    location.assign('/ui/runs/' + encodeURIComponent(id));
  };
  const forkBody = ([at, set, skip]) => JSON.stringify({
    at: Number(at.value),
    set: set.value.trim().split(/[\s,]+(?=[\w.]+=)/).filter(Boolean),
    skip: skip.value.split(/[\s,]+/).filter(Boolean).map(Number),
  });
  document.addEventListener('click', async (event) => {
    const button = event.target.closest('button[data-call]');
    if (!button) return;
    const token = sessionStorage.getItem(TOKEN);
    if (!token) {
      tell(button, body.dataset.noToken, true);
      return;
    }
    if (button.dataset.sure && !confirm(button.dataset.sure)) return;
    const fields = [...button.parentElement.querySelectorAll('input')];
    if (!fields.every((field) => field.reportValidity())) return;
    const forks = 'fork' in button.dataset;
    const sent = forks ? forkBody(fields) : button.dataset.body?.replace('%', fields.length ? String(Number(fields[0].value)) : '');
    const headers = { Authorization: 'Bearer ' + token };
    if (sent) headers['Content-Type'] = 'application/json';
    button.disabled = true;
    try {
      const answer = await fetch(button.dataset.call, {
        method: button.dataset.method,
        headers,
        body: sent,
      });
      if (answer.ok && forks) {
        await openJob((await answer.json()).id);
      } else if (answer.ok) {
        tell(button, body.dataset.done, false);
      } else {
        const problem = await answer.json();
        tell(button, problem.detail + ' [' + problem.code + ']', true, 'en');
      }
    } catch (lost) {
      tell(button, body.dataset.lost, true);
    }
    button.disabled = false;
    refresh();
  });

  /* The address keeps the view: the opened rows, the filter of events, and the range of the charts. */
  const show = (url) => {
    history.pushState(null, '', url.pathname + url.search);
    dispatchEvent(new Event('steel:view'));
  };
  addEventListener('steel:view', refresh);
  addEventListener('popstate', () => dispatchEvent(new Event('steel:view')));
  document.addEventListener('click', (event) => {
    const anchor = event.target.closest('a[data-view],a.tongue');
    if (anchor?.matches('.tongue')) {
      const url = new URL(location.href);
      url.searchParams.set('lang', anchor.lang);
      anchor.href = url;
    } else if (anchor && !event.ctrlKey && !event.metaKey) {
      event.preventDefault();
      show(new URL(anchor.href));
    }
  });
  document.addEventListener('submit', (event) => {
    if (!event.target.matches('[data-view]')) return;
    event.preventDefault();
    const url = new URL(location.href);
    for (const [name, value] of new FormData(event.target)) {
      if (value) url.searchParams.set(name, value);
      else url.searchParams.delete(name);
    }
    show(url);
  });
})();
